using Veche.Hosting;
using Veche.Log;
using Veche.Server.Options;
using Veche.Store;

namespace Veche.Server.Start;

/// <summary>A member whose log is damaged puts log and state aside and takes both anew from the others, if there are enough of them.</summary>
internal static class StateRepair
{
    /// <summary>With fewer, the others could elect nobody while this member keeps out of elections.</summary>
    private const int FewestMembers = 3;

    /// <summary>
    /// True when a start failed because of damage that the others can make good. A witness keeps its members in files beside its log, which are not read then;
    /// it goes by what it was told when it joined.
    /// </summary>
    public static bool IsFor(ServerStartException failure, ServerOptions options, ClusterIdentity identity, KeyValueStore store) =>
        failure.InnerException is HostStartException { InnerException: LogDamagedException }
        && !options.ForceNewCluster
        && Math.Max(store.Members.Count, identity.IsWitness ? identity.Members.Count : 0) >= FewestMembers;

    /// <summary>Begins a repair; the store must be closed.</summary>
    public static void Begin(ServerStartException failure, ServerOptions options, ClusterIdentity identity, ServerLog log)
    {
        ReplicaHostOptions host = HostSettings.FilesOf(options, identity);
        long term = DamagedLogRepair.Begin(host);
        log.RepairBegun(failure.InnerException?.InnerException is LogDamagedException damage ? damage.Finding : failure.Message, term);
        PutStateAside(options, host);
    }

    /// <summary>Goes on with a repair that a crash has interrupted, before the store is opened.</summary>
    public static void Resume(ServerOptions options, ClusterIdentity identity)
    {
        if (options.Memory)
        {
            return;
        }

        ReplicaHostOptions host = HostSettings.FilesOf(options, identity);
        if (DamagedLogRepair.AwaitsEmptyState(host))
        {
            DamagedLogRepair.Begin(host);
            PutStateAside(options, host);
        }
    }

    private static void PutStateAside(ServerOptions options, ReplicaHostOptions host)
    {
        string store = DataDirectory.StoreIn(options.DataDirectory);
        string aside = DataDirectory.DamagedStoreIn(options.DataDirectory);
        if (Directory.Exists(store))
        {
            if (Directory.Exists(aside))
            {
                // Its repair may never have ended, and a salvage may need it. The operator deletes it.
                DurablePath.Move(aside, Enumerable.Range(2, int.MaxValue - 2).Select(number => $"{aside}-{number}").First(static path => !Path.Exists(path)));
            }

            DurablePath.Move(store, aside);
        }
        else
        {
            // A killed process may have moved it without the sync. The log, perhaps on another volume, must not say "empty" before that is durable.
            DiskSync.SyncDirectory(options.DataDirectory);
        }

        DamagedLogRepair.StateIsEmpty(host);
    }
}
