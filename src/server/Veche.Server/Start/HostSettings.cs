using System.Net;
using Google.Protobuf;
using Veche.Hosting;
using Veche.Server.Options;
using Veche.Store.Directories;
using Veche.Store.Members;

namespace Veche.Server.Start;

/// <summary>What the options of a server mean for its replica.</summary>
internal static class HostSettings
{
    /// <param name="options">The server's.</param>
    /// <param name="identity">Who the member is.</param>
    public static ReplicaHostOptions Of(ServerOptions options, ClusterIdentity identity)
    {
        VolumeLimits limits = options.Memory
            ? VolumeLimits.Usual with { LogSegmentBytes = 4 << 20 }
            : VolumeLimits.Of(Directory.Exists(DataDirectory.LogOf(options)) ? DataDirectory.LogOf(options) : options.DataDirectory);
        return new ReplicaHostOptions
        {
            Id = identity.Self,
            ClusterId = identity.ClusterId,
            DataDirectory = options.Memory ? null : DataDirectory.LogOf(options),
            InitialMembers = identity.Members.ToDictionary(static founder => founder.Id, static founder => Urls.ToPeer(founder.PeerUrls[0])),
            Join = options.JoinExisting,
            FoundingTimeouts = 3,
            OnSuperseded = options.Memory || options.NoBumpRevision
                ? null
                : () => PendingSkip.BeforeComeback(DataDirectory.Of(options), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()),
            InitialQuorums = options.InitialQuorums,
            InitialWitnesses = [.. identity.Members.Where(static founder => founder.IsWitness).Select(static founder => founder.Id)],
            IsWitness = identity.IsWitness,
            ForceNewCluster = options.ForceNewCluster || options.ForceNewClusterIsUsedUp,
            ForceNewClusterContext = MemberRoster.ForcedChange(identity.Self, identity.Members.Select(static founder => founder.Id)).ToByteArray(),
            Listen = [.. options.ListenPeerUrls.SelectMany(Urls.ToEndpoints).OfType<IPEndPoint>().Distinct()],
            ListenFiles = [.. options.ListenPeerUrls.Where(Urls.IsSocketFile).Select(Urls.FileOf)],
            ReusePort = options.SocketReusePort,
            ElectionTimeoutMs = options.ElectionTimeoutMs,
            HeartbeatIntervalMs = options.HeartbeatIntervalMs,
            LeaderStallMs = options.LeaderStallMs,
            RequestTimeoutMs = options.RequestTimeoutMs,
            FailFastOnLeaderChange = false,
            ProposalLingerMs = 0,
            LeaseClockDriftBoundMs = options.LeaseClockDriftMs,
            MaxCommandBytes = options.MaxRequestBytes + (64 << 10),
            LogSegmentBytes = limits.LogSegmentBytes,
            MinFreeDiskBytes = limits.MinFreeBytes,
            SnapshotBytes = limits.SnapshotBytes,
            SnapshotEntries = options.SnapshotCount,
            TrailingEntries = options.SnapshotCatchUpEntries,
            EntryCacheBytes = 4 << 20,
            MemoryDisk = options.MemoryDisk,
            Clock = options.Clock,
            Hears = options.Hears,
            Autopilot = options.AutopilotRunner,
        };
    }

    /// <summary>The same for work on a stopped member's files, which needs no sockets.</summary>
    public static ReplicaHostOptions FilesOf(ServerOptions options, ClusterIdentity identity) =>
        Of(options with { ListenPeerUrls = [] }, identity);
}
