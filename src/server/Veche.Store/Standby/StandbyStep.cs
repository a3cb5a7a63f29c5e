using Veche.Api.Replication;
using Veche.Store.Backups;

namespace Veche.Store.Standby;

/// <summary>What a <see cref="StandbyDriver"/> needs done. The host does it, sets its result or <see cref="Error"/>, and asks for the next step.</summary>
internal abstract record StandbyStep
{
    private StandbyStep()
    {
    }

    /// <summary>Why it failed, or why its outcome is unknown; null when it succeeded.</summary>
    public string? Error { get; set; }

    /// <summary>The host gives up after so many milliseconds, because clients wait. Null for the host's own limits.</summary>
    public long? LimitMs { get; set; }

    /// <summary>Wait for so long, or until the store's <see cref="KeyValueStore.Standby"/> is another one than <paramref name="Seen"/>.</summary>
    public sealed record Wait(long Ms, StandbyState Seen) : StandbyStep;

    /// <summary>Propose a command, and wait until it is applied here.</summary>
    public sealed record Propose(StandbyCommand Command) : StandbyStep;

    /// <summary>Ask another cluster. A member of it answers with a state that a quorum has confirmed after the request arrived.</summary>
    public sealed record Fetch(RemoteCluster Remote, FetchRequest Request) : StandbyStep
    {
        /// <summary>The answer.</summary>
        public SourceReport? Report { get; set; }
    }

    /// <summary>Get a snapshot of the source that is no older than the request. The host keeps it readable until the driver next waits or fetches changes.</summary>
    public sealed record Download(RemoteCluster Remote) : StandbyStep
    {
        /// <summary>The snapshot, checked against its hash.</summary>
        public BackupFile? Snapshot { get; set; }
    }

    /// <summary>Tell the source where this cluster is.</summary>
    public sealed record Attach(RemoteCluster Remote, RemoteCluster Standby) : StandbyStep;

    /// <summary>Stop the source's writes, giving up after so many milliseconds.</summary>
    public sealed record Fence(RemoteCluster Remote, StandbyCommand.Types.Demote Demote, long TimeoutMs) : StandbyStep
    {
        /// <summary>The source's revision once it is fenced.</summary>
        public long Revision { get; set; }
    }

    /// <summary>Lift the fence of an aborted attempt at an etcd source. A Veche source lifts its own.</summary>
    public sealed record Unfence(RemoteCluster Remote, ulong Attempt) : StandbyStep;

    /// <summary>Ask the source for its <c>HashKV</c> at a revision.</summary>
    public sealed record Hash(RemoteCluster Remote, long Revision) : StandbyStep
    {
        /// <summary>The hash, and the compact revision that it was computed with.</summary>
        public (uint Hash, long CompactRevision) Result { get; set; }
    }
}
