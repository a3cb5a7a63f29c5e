using Veche.Replica.Storage;
using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Standby.Archive;

/// <summary>A store for the state of a source's archive, in a directory beside the member's data. A member without a disk keeps it in memory.</summary>
internal sealed class ScratchStore : IDisposable
{
    private readonly string? _directory;

    /// <exception cref="IOException">It cannot be created.</exception>
    public ScratchStore(ServerOptions options)
        : this(options.Memory ? null : ParentIn(options))
    {
    }

    /// <summary>The same in a new directory below any other; in memory for null.</summary>
    /// <exception cref="IOException">It cannot be created.</exception>
    public ScratchStore(string? parent)
    {
        if (parent is not null)
        {
            _directory = Path.Combine(parent, Guid.NewGuid().ToString("N") + DataFiles.ScratchSuffix);
            PrivateDirectory.Create(_directory);
        }

        try
        {
            Store = KeyValueStore.Open(new StoreOptions { DataDirectory = _directory });
        }
        catch
        {
            Remove(_directory);
            throw;
        }
    }

    public KeyValueStore Store { get; }

    /// <summary>Removes what an earlier process has left. Only while the member starts, and holds its data directory.</summary>
    public static void RemoveAll(ServerOptions options) => Remove(options.Memory ? null : ParentIn(options));

    public void Dispose()
    {
        Store.Dispose();
        Remove(_directory);
    }

    private static string ParentIn(ServerOptions options) => DataFiles.OfServer(options.DataDirectory).SourceArchive;

    private static void Remove(string? directory)
    {
        try
        {
            if (Directory.Exists(directory))
            {
                DataFiles.DeleteScratch(RealFileSystem.Instance, directory);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // It only takes space, and the next start tries again.
        }
    }
}
