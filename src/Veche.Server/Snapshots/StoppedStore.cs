using Veche.Server.Start;
using Veche.Store;

namespace Veche.Server.Snapshots;

/// <summary>A stopped member's store with its whole log applied, committed or not. It works on a duplicate, and changes nothing of the member's.</summary>
internal static class StoppedStore
{
    /// <param name="directory">A data directory, or a copy that autopilot has kept.</param>
    /// <param name="walDirectory">Where the log is, if not there.</param>
    /// <param name="scratch">A new directory with space for the store, for the caller to delete.</param>
    /// <param name="problems">Gets the reasons why writes may be missing.</param>
    /// <exception cref="IOException">It is not a stopped member's, or cannot be read.</exception>
    public static KeyValueStore Open(string directory, string? walDirectory, string scratch, List<string> problems)
    {
        if (!File.Exists(DataDirectory.IdentityIn(directory)))
        {
            throw new IOException($"{directory} is not the data of a server: it has no identity.json. `veche rollback list` names the copies");
        }

        if (SnapshotSalvage.IsInUse(walDirectory ?? DataDirectory.LogIn(directory)))
        {
            throw new IOException($"a member runs on {directory}. Name a copy that `veche rollback list` shows, or stop the member");
        }

        Copy(new DirectoryInfo(DataDirectory.StoreIn(directory)), scratch);
        using var opened = new SalvagedLogs([directory], walDirectory is null ? [] : [walDirectory]);
        var store = KeyValueStore.Open(new StoreOptions { DataDirectory = scratch });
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

    private static void Copy(DirectoryInfo from, string to)
    {
        PrivateDirectory.Create(to);
        Array.ForEach(from.GetDirectories("store-*"), inner => Copy(inner, Path.Combine(to, inner.Name)));
        Array.ForEach(from.GetFiles(), file => file.CopyTo(Path.Combine(to, file.Name)));
    }
}
