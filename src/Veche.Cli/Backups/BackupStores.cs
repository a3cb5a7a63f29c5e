using Veche.Raft;
using Veche.Remote;
using Veche.Server.Options;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Cli.Backups;

/// <summary>Temporary stores, into which a command reads backups.</summary>
internal sealed class BackupStores(TextWriter notes) : IDisposable
{
    private readonly List<KeyValueStore> _stores = [];
    private WorkDirectory? _work;

    public IReadOnlyList<KeyValueStore> All => _stores;

    /// <summary>Runs a command that reads files, and gives their failures an exit status.</summary>
    public static async Task<T> ExplainAsync<T>(Task<T> command, CancellationToken cancellationToken)
    {
        try
        {
            return await command.ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OptionException or IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // An interruption removes the directory of a restore that is under way.
            cancellationToken.ThrowIfCancellationRequested();
            throw new CommandFailedException(exception is OptionException ? ExitCode.Usage : ExitCode.Refused, exception.Message);
        }
    }

    public KeyValueStore CreateEmpty(string source) => Open(NewPlace(source));

    public KeyValueStore Import(string snapshot)
    {
        using FileStream file = !Directory.Exists(snapshot) ? File.OpenRead(snapshot) : throw new CommandFailedException(
            ExitCode.Refused, $"{snapshot} is a directory. Give an archive with --from; for a copy of member/, start a member on it and save a snapshot");
        StoreOptions options = NewPlace(snapshot);
        KeyValueStore.Import(options, BackupFile.Open(file, checkHash: true), new LogPosition(1, 1));
        return Open(options);
    }

    public void Dispose()
    {
        _stores.ForEach(static store => store.Dispose());
        _work?.Dispose();
    }

    private KeyValueStore Open(StoreOptions options)
    {
        _stores.Add(KeyValueStore.Open(options));
        return _stores[^1];
    }

    private StoreOptions NewPlace(string source)
    {
        notes.WriteLine($"reading {source}");
        _work ??= WorkDirectory.TryCreate(notes) ?? throw new IOException("set TMPDIR to a directory with space for the backup's data");
        return new StoreOptions { DataDirectory = Path.Combine(_work.Path, Texts.Number(_stores.Count)) };
    }
}
