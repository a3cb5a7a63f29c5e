using System.Security.Cryptography;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Start;

namespace Veche.Hosting;

/// <summary>An <see cref="OpenedMember"/> on a real disk, whose lock it holds.</summary>
/// <param name="Member">What the start has found.</param>
/// <param name="Roster">Its peers.</param>
/// <param name="LastWritten">When the log was last written before the start, by its files; null for a new one.</param>
internal sealed record OpenedStorage(OpenedMember Member, IPeerRoster Roster, DateTime? LastWritten) : IDisposable
{
    public DateTime Opened { get; } = DateTime.UtcNow;

    public static LogOptions LogOptionsOf(ReplicaHostOptions options)
    {
        Configuration founders = options.Join
            ? Configuration.Empty
            : Configuration.Of(options.InitialMembers.Keys).WithQuorums(options.InitialQuorums).WithWitnesses(options.InitialWitnesses);
        return new LogOptions
        {
            Identity = new LogIdentity(options.ClusterId, options.Id),
            SegmentBytes = options.LogSegmentBytes,
            Salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint))),
            InitialBase = new SnapshotPoint(LogPosition.Zero, founders),
        };
    }

    public static MemberSettings SettingsOf(ReplicaHostOptions options) => new()
    {
        Log = LogOptionsOf(options),
        Seed = (ulong)Random.Shared.NextInt64(),
        Random = static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
        WallClockMs = static () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
        AwaitNextSecond = static () => Pause.ForAsync(ms: 1100).GetAwaiter().GetResult(),
        HasManualClock = !options.Clock.IsSystem,
        StallBoundMs = options.LeaderStallMs switch { null => 4 * options.ElectionTimeoutMs, 0 => null, int bound => bound },
        FoundingWaitMs = (options.FoundingTimeouts ?? (options.Autopilot is null ? null : 3)) * options.ElectionTimeoutMs ?? RaftOptions.WaitsForAll,
        HasAutopilot = options.Autopilot is not null,
        LogOutlivesProcess = options is not { DataDirectory: null, MemoryDisk: null },
        ElectionTimeoutMs = options.ElectionTimeoutMs,
        HeartbeatIntervalMs = options.HeartbeatIntervalMs,
        LeaseClockDriftBoundMs = options.LeaseClockDriftBoundMs,
        SnapshotEntries = options.SnapshotEntries,
        SnapshotBytes = options.SnapshotBytes,
        TrailingEntries = options.TrailingEntries,
        Queues = options.Queues,
        EntryCacheBytes = options.EntryCacheBytes,
        IsWitness = options.IsWitness,
        LogIsRead = options.LogIsRead,
        ForceNewCluster = options.ForceNewCluster,
        ForceNewClusterContext = options.ForceNewClusterContext,
        StateIsLost = options.StateIsLost,
        VerifiesReplay = options.VerifiesReplay,
        IsolatesFailures = options.IsolatesFailures,
        StateComparison = options.StateComparison,
    };

    public static OpenedStorage Open(ReplicaHostOptions options, IStateMachine stateMachine, HostLog log)
    {
        IDisk? disk = null;
        OpenedMember? member = null;
        try
        {
            disk = options.DataDirectory is { } directory ? new RealDisk(directory) : options.MemoryDisk ?? new MemoryDisk();
            DateTime? lastWritten = options.DataDirectory is null
                ? null
                : new DirectoryInfo(options.DataDirectory).EnumerateFiles(LogFiles.Segment + "*").Max(static file => (DateTime?)file.LastWriteTimeUtc);
            IPeerRoster roster = options.OpenRoster(options, disk, log);
            member = OpenedMember.Open(disk, SettingsOf(options) with { IsCopy = BirthFile.ShowsCopy(options.DataDirectory) }, stateMachine);
            if (member.Start.IsCopy)
            {
                log.StartsFromCopy(Path.Combine(options.DataDirectory!, LogFiles.Birth));
            }
            else
            {
                BirthFile.Renew(disk, options.DataDirectory);
            }

            member.Replay?.NotRecorded = log.ResultsNotRecorded;
            if (member is { Lineage.LastTerm: 0, Log.Last.Index: > 0 } && disk.Exists(LogFiles.Lineage))
            {
                log.LineageDamaged(Path.Combine(options.DataDirectory ?? string.Empty, LogFiles.Lineage));
            }

            roster.Recover(member.Log, member.Start);
            return new OpenedStorage(member, roster, lastWritten);
        }
        catch (Exception exception)
        {
            member?.Dispose();
            (disk as IDisposable)?.Dispose();
            if (exception is StartRefusedException or IOException or UnauthorizedAccessException or InvalidDataException)
            {
                throw new HostStartException(exception.Message, exception is StartRefusedException ? exception.InnerException : exception);
            }

            throw;
        }
    }

    public void Dispose()
    {
        Member.Dispose();
        (Member.Disk as IDisposable)?.Dispose();
    }
}
