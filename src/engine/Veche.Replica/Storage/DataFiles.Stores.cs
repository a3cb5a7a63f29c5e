using Veche.Raft;

// The build bans moves and deletions outside this type.
#pragma warning disable RS0030

namespace Veche.Replica.Storage;

/// <summary>A store's home has a directory for each engine, and files that name them. Tools also make homes outside a data directory.</summary>
internal sealed partial class DataFiles
{
    public const string EnginePrefix = "store-";

    /// <summary>Before the name of an engine's directory that is kept for a salvage.</summary>
    public const string DamagedPrefix = "damaged-";

    /// <summary>Names the directory in use.</summary>
    public const string CurrentFile = "CURRENT-STORE";

    /// <summary>Names a directory that was found to be damaged.</summary>
    public const string DamagedFile = "DAMAGED-STORE";

    /// <summary>Names a directory that is still to get its data from another member.</summary>
    public const string AwaitingFile = "AWAITING-STORE";

    /// <summary>In an engine's directory, once the rest of that is durable. Holds index and term, 8 bytes each, little-endian.</summary>
    public const string StagedFile = "STAGED";

    /// <summary>The directories of the engine in use, and of those that were put aside as damaged.</summary>
    public IEnumerable<string> Engines => DamagedStoresIn(root)
        .Concat(DamagedStoresIn(MemberFolder))
        .Append(Store)
        .Where(files.DirectoryExists)
        .SelectMany(home => files.Directories(home, string.Empty))
        .Where(static path => NameOf(path).Contains(EnginePrefix, StringComparison.Ordinal))
        .Order(StringComparer.Ordinal);

    /// <summary>Refuses the one in use.</summary>
    public static void DeleteEngine(IFileSystem files, string path)
    {
        if (files.ReadText(Path.Combine(Path.GetDirectoryName(path)!, CurrentFile))?.Trim() == NameOf(path))
        {
            throw new InvariantBrokenException($"{path} is in use, and must not be deleted.");
        }

        if (files.FileExists(Path.Combine(path, StagedFile)))
        {
            // First, so that a crash leaves no part of a state that passes for a whole one.
            DeleteDurably(files, Path.Combine(path, StagedFile));
        }

        files.Delete(path, recursive: true);
    }

    /// <returns>Where it is now.</returns>
    public static string PutEngineAside(IFileSystem files, string home, string name)
    {
        string aside = Path.Combine(home, DamagedPrefix + name);
        files.Move(Path.Combine(home, name), aside);
        return aside;
    }

    /// <exception cref="IOException">Also when access is denied: an install handles no other failure.</exception>
    public static void DeleteStagedMark(IFileSystem files, string engine)
    {
        try
        {
            files.Delete(Path.Combine(engine, StagedFile), recursive: false);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    public static void DeleteDamagedMark(IFileSystem files, string home) => files.Delete(Path.Combine(home, DamagedFile), recursive: false);

    /// <summary>Durably moves the whole home away, because its log is damaged.</summary>
    public void PutStoreAside()
    {
        if (!files.DirectoryExists(Store))
        {
            // A killed process may have moved it without the sync.
            files.SyncDirectory(files.DirectoryExists(Home) ? Home : root);
            return;
        }

        string aside = Find(DamagedStoreName);
        if (files.DirectoryExists(aside))
        {
            // Its repair may never have ended, and a salvage may need it. The operator deletes it.
            files.Move(aside, Enumerable.Range(2, int.MaxValue - 2).Select(number => $"{aside}-{number}").First(path => !files.Exists(path)));
        }

        files.Move(Store, aside);
    }
}
