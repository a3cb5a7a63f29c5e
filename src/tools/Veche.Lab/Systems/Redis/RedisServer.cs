// Redis replication (with ShippingNode.cs), and failover by Sentinel (Sentinel.cs).
//
// References
//   redis.conf and sentinel.conf in github.com/redis/redis.
//
// State
//   Server:   the data, durable only as far as the last snapshot or the append-only file; its role.
//   Sentinel: the master and its configuration epoch, the current epoch and its vote, all durable.
//
// Invariant
//   An epoch has at most one failover, and the configuration with the highest epoch wins. Nothing says that the promoted replica has the acknowledged
//   writes.
//
// Steps
//   S1  The master applies a write, sends it to its replicas, and answers without waiting for them.
//   S2  With min-replicas-to-write it refuses writes once too few replicas were heard lately. That bounds a loss in time.
//   S3  WAIT delays the answer until so many replicas have the write. It undoes nothing, and S6 does not know of it.
//   S4  A Sentinel finds the master subjectively down after down-after-milliseconds, and objectively down when quorum Sentinels agree.
//   S5  It raises the epoch, and needs the votes of a majority of all Sentinels, each of which votes once in an epoch.
//   S6  It promotes the reachable replica with the highest offset.
//   S7  The new configuration spreads. Every other server becomes a copy of the new master, and loses what that one lacks.
//   S8  A master that restarts has a new replication id, so its replicas need a full copy. That begins after repl-diskless-sync-delay.
//   S9  A server that lost its disk starts empty, in the role of its first configuration. If it is master before a failover, its replicas copy that.
using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Redis;

/// <summary>A Redis server: answers from memory, and sends what it was told to its replicas afterwards.</summary>
internal class RedisServer(int firstMaster, SettingValues settings) : ShippingNode
{
    private const int EverySecond = FirstOwnTimer;
    private const long WaitMs = 1000;
    private const long DisklessSyncDelayMs = 5000;

    /// <summary>A snapshot is made after so many seconds, if there were so many changes: the lines that a new redis.conf has.</summary>
    private static readonly (long Seconds, int Changes)[] SaveRules = [(3600, 1), (300, 100), (60, 10_000)];

    private readonly List<(int Position, Request Request, long UntilNs)> _waiting = [];
    private long _startedNs;
    private long _savedNs;
    private int _saved;

    /// <inheritdoc/>
    protected override bool SyncsReceived => settings[RedisSystem.AppendOnly] && settings[RedisSystem.AppendFsync] == "always";

    /// <summary>S8.</summary>
    protected override bool TakesStandbys => !HasRestartedWithin(DisklessSyncDelayMs);

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        int snapshot = settings[RedisSystem.AppendOnly] ? kept.Count : kept.ToList().FindLastIndex(static record => record is Saved) + 1;
        Reload(kept.Take(snapshot));
        ApplyThrough(End);
        if (snapshot < kept.Count)
        {
            DisownRest();
        }

        (_saved, _savedNs, _startedNs) = (End, NowNs, NowNs);
        ReplicaOf role = kept.OfType<ReplicaOf>().LastOrDefault() ?? new ReplicaOf(Self == firstMaster ? -1 : firstMaster, 0);
        Obey(role);
        SetTimer(EverySecond, 1000);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Ping:
                Send(from, new Pong(IsPrimary, Primary, End));
                break;
            case ReplicaOf role when role.Epoch >= Epoch && (role.Master >= 0 ? Primary != role.Master : !IsPrimary):
                // The configuration file is written anew, so that a restart does not bring the old role back.
                Sync(role, () => Obey(role));
                break;
            default:
                base.Receive(from, message);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer != EverySecond)
        {
            base.Ring(timer);
            return;
        }

        if (settings[RedisSystem.AppendOnly] && settings[RedisSystem.AppendFsync] == "everysec")
        {
            Sync(static () => { });
        }

        if (SaveRules.Any(rule => NowNs - _savedNs >= rule.Seconds * 1000 * Millisecond && End - _saved >= rule.Changes))
        {
            (_saved, _savedNs) = (End, NowNs);
            Sync(new Saved(), static () => { });
        }

        foreach ((int position, Request request, long untilNs) in _waiting.Where(wait => wait.UntilNs <= NowNs).ToArray())
        {
            _waiting.Remove((position, request, untilNs));
            Answer(request, Clients.Answer.Unknown("too few replicas have it; it stays written here"));
        }

        SetTimer(EverySecond, 1000);
    }

    /// <summary>S1 and S2.</summary>
    protected internal override void Ask(Request request)
    {
        if (!IsPrimary)
        {
            Answer(request, Clients.Answer.Refused("READONLY", Primary));
        }
        else if (!request.IsWrite)
        {
            Answer(request, State.Read(request));
        }
        else if (!State.Fits(request))
        {
            // A script that compares and sets runs alone.
            Answer(request, Clients.Answer.Differs);
        }
        else if (Standbys.Values.Count(standby => NowNs - standby.HeardNs <= settings[RedisSystem.MaxLag] * 1000 * Millisecond)
            < settings[RedisSystem.MinReplicas])
        {
            Answer(request, Clients.Answer.Refused("NOREPLICAS"));
        }
        else
        {
            int position = Ship(request.Key, request.Value);
            ApplyThrough(position);
            if (SyncsReceived)
            {
                Sync(() => Written(position, request));
            }
            else
            {
                Written(position, request);
            }
        }
    }

    /// <inheritdoc/>
    protected override void OnPosition()
    {
        foreach ((int position, Request request, long untilNs) in _waiting.Where(wait => HasReplicas(wait.Position, wait.Request)).ToArray())
        {
            _waiting.Remove((position, request, untilNs));
            Answer(request, Clients.Answer.Done);
        }
    }

    /// <summary>The first start is none: a run begins with servers that have long been up.</summary>
    protected bool HasRestartedWithin(long milliseconds) => _startedNs > 0 && NowNs - _startedNs < milliseconds * Millisecond;

    private void Written(int position, Request request)
    {
        if (HasReplicas(position, request))
        {
            Answer(request, Clients.Answer.Done);
        }
        else
        {
            _waiting.Add((position, request, NowNs + (WaitMs * Millisecond)));
        }
    }

    /// <summary>S3.</summary>
    private bool HasReplicas(int position, Request request) =>
        Standbys.Values.Count(standby => standby.Written >= position) >= request.Settings[RedisSystem.Wait];

    /// <summary>S7.</summary>
    private void Obey(ReplicaOf role)
    {
        if (role.Master < 0)
        {
            Lead(role.Epoch);
        }
        else
        {
            Follow(role.Master, role.Epoch);
        }
    }

    /// <summary>A record of the journal: a snapshot of everything before it.</summary>
    private sealed record Saved;
}
