using Veche.Replica.Storage;

namespace Veche.Store.Directories;

/// <summary>A stopped member's store with its whole log applied, committed or not. It works on a duplicate, and changes nothing of the member's.</summary>
internal sealed class StoppedStore(StoreVolume volume)
{
    /// <param name="directory">A data directory, or a copy that autopilot has kept.</param>
    /// <param name="walDirectory">Where the log is, if not there.</param>
    /// <param name="scratch">A new directory with space for the store, for the caller to delete.</param>
    /// <param name="problems">Gets the reasons why writes may be missing.</param>
    /// <exception cref="IOException">It is not a stopped member's, or cannot be read.</exception>
    public KeyValueStore Open(string directory, string? walDirectory, string scratch, List<string> problems)
    {
        var data = new DataFiles(volume.Files, directory);
        if (!volume.Files.FileExists(data.Identity))
        {
            throw new IOException($"{directory} is not the data of a server: it has no identity.json. `veche rollback list` names the copies");
        }

        if (DataFiles.IsInUse(volume.Files, walDirectory ?? data.Log))
        {
            throw new IOException($"a member runs on {directory}. Name a copy that `veche rollback list` shows, or stop the member");
        }

        Copy(data.Store, scratch);
        using var opened = new SalvagedLogs(volume.Files, [directory], walDirectory is null ? [] : [walDirectory]);
        var store = KeyValueStore.Open(new StoreHome(scratch, volume));
        try
        {
            opened.Logs.Replay(store);
        }
        catch
        {
            store.Dispose();
            throw;
        }

        problems.AddRange(opened.Logs.Unreadable);
        if (opened.Logs.Intact.Exists(one => one.HasLostEntries || one.Log.Last.Index > store.AppliedIndex))
        {
            problems.Add("its log is under repair, or does not continue its store; `veche snapshot salvage` reads damaged data");
        }

        return store;
    }

    /// <summary>The same for a recovery, which continues only from data that lacks nothing.</summary>
    /// <param name="own">The process's directory.</param>
    /// <param name="copy">The name of a kept copy; empty for the process's own data.</param>
    /// <param name="scratch">A new directory.</param>
    /// <exception cref="InvalidDataException">It is not intact.</exception>
    public KeyValueStore OpenIntact(DataFiles own, string copy, string scratch)
    {
        var data = new DataFiles(volume.Files, Path.Combine(own.Root, copy));
        string? log = volume.Files.Exists(data.Log) || own.WalDirectory is null ? null : Path.Combine(own.WalDirectory, Path.GetFileName(copy));
        List<string> problems = [];
        KeyValueStore store = Open(data.Root, log, scratch, problems);
        if (store.AppliedIndex == 0 || store.IsQuarantined(StoredIdentity.Read(data)!.Member))
        {
            problems.Add("its state is empty or in quarantine");
        }

        if (problems.Count > 0)
        {
            store.Dispose();
            throw new InvalidDataException($"{data.Root} is not intact: {string.Join("; ", problems)}. Use another member or a backup");
        }

        return store;
    }

    private void Copy(string from, string to)
    {
        IFileSystem files = volume.Files;
        files.CreateDirectory(to);
        Array.ForEach(files.Directories(from, DataFiles.EnginePrefix), inner => Copy(inner, Path.Combine(to, Path.GetFileName(inner))));
        foreach (string file in files.List(from).Where(files.FileExists))
        {
            files.CopyFile(file, Path.Combine(to, Path.GetFileName(file)));
        }
    }
}
