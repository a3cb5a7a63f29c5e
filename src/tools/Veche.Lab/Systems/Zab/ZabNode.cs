// ZAB, ZooKeeper's atomic broadcast. Unlike Raft, a new leader brings a quorum to its own history before it serves, and that commits the history as a
// whole.
//
// References
//   zookeeper-specifications/protocol-spec/doc.md in github.com/apache/zookeeper: the four phases and the invariants. It calls FOLLOWERINFO CEPOCH,
//   LEADERINFO NEWEPOCH, and UPTODATE COMMITLD.
//
// State
//   Durable:  the log, whose records are named by a zxid (epoch, position); acceptedEpoch; currentEpoch.
//   Volatile: the phase, the leader, how much is committed, and at the leader what each follower has acknowledged.
//
// Invariant
//   An epoch has at most one leader, and its history contains everything committed before. A committed record is on a quorum (Z11). The next leader hears
//   from a quorum that has stopped helping earlier epochs (Z5), and none of them is ahead of it (Z6). A server's currentEpoch is never ahead of its log
//   (Z7), so comparing (currentEpoch, last zxid) is sound.
//
// Phase 0, election (ZabNode.Election.cs, LeaderElection.cs). It only proposes a leader; safety comes from the phases after it.
//   Z1  A looking server votes for itself, and changes to any better vote that it hears: higher currentEpoch, then longer log, then higher id.
//   Z2  When a quorum agrees and nothing better has come for 200 ms, the election is over.
//   Z3  A server that finds a quorum already following a leader joins it.
//
// Phase 1, discovery (ZabNode.Leader.cs, ZabNode.Follower.cs)
//   Z4  Followers send FOLLOWERINFO(acceptedEpoch). With a quorum of them the leader picks an epoch above all, and sends LEADERINFO.
//   Z5  A follower refuses an epoch below its acceptedEpoch. Otherwise it makes it durable, and answers ACKEPOCH(currentEpoch, last zxid).
//
// Phase 2, synchronisation
//   Z6  A leader that hears of a more recent history than its own gives up. Once a quorum has answered (Leader.waitForEpochAck), it sends each follower
//       what it lacks, then NEWLEADER.
//   Z7  The follower makes the data durable, then currentEpoch, and only then acknowledges. Any other order loses committed writes: see the lessons
//       zookeeper-epoch-before-data and zookeeper-ack-before-sync.
//   Z8  When a quorum has acknowledged, the whole history is committed. The leader sends UPTODATE, and the servers take clients.
//
// Phase 3, broadcast
//   Z9  Followers forward writes. The leader appends each and sends a PROPOSAL, also to followers that are still synchronising.
//   Z10 A follower appends proposals in order, syncs, and sends ACK. After a gap it starts over.
//   Z11 What a quorum has acknowledged is committed. The leader sends COMMIT, and the server that has the client answers it.
//   Z12 A read is answered from the local state, so it may be stale, but a server refuses a session that has seen a later zxid. sync first catches up
//       with the leader, which does not ask a quorum: a deposed leader answers it too.
//   Z13 A follower without its leader, and a leader without a quorum, go back to Z1: at once when a connection breaks, else after syncLimit ticks.
//   Z14 The follower's limit is a socket timeout, but the leader counts its followers only once a tick (Leader.lead). So a leader that is cut off may
//       answer reads for up to a tick after the others have replaced it.
//
// An empty disk ("Enabling db existence validation" in the administrator's guide)
//   Z15 The server votes at once, and may help to elect a leader that lacks committed records. With db.autocreate=false it only joins a leader that has
//       a quorum without it.
using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Zab;

/// <summary>A ZooKeeper server: it looks for a leader, and then leads or follows until it loses it.</summary>
internal sealed partial class ZabNode(IReadOnlyList<int> servers, SettingValues settings) : LogNode
{
    private const int Decide = 0;
    private const int Tick = 1;
    private const int TellAgain = 2;
    private const int LeaderSilent = 3;

    /// <summary>After the votes agree, a better one may still come for so long.</summary>
    private const long FinalizeWaitMs = 200;

    private readonly SortedDictionary<int, Learner> _learners = [];
    private readonly SortedDictionary<int, (int Origin, long Request)> _origins = [];
    private readonly SortedDictionary<long, Request> _requests = [];
    private readonly List<(int Position, Request Request)> _reads = [];
    private LeaderElection _election = null!;
    private Phase _phase;
    private int _leader = -1;

    /// <summary>The last epoch that this server has promised to: it helps no leader of an earlier one.</summary>
    private long _acceptedEpoch;

    /// <summary>The epoch of the last leader whose history this server has taken over.</summary>
    private long _currentEpoch;

    /// <summary>The epoch that is being established or served; 0 until the leader has chosen it.</summary>
    private long _epoch;

    private int _committed;
    private int _ownAcked;
    private long _phaseNs;

    /// <summary>The leader pings every half tick; this counts them from when it began to serve.</summary>
    private long _halfTicks;

    private enum Phase
    {
        Looking,
        Discovering,
        Synchronising,
        Broadcasting,
    }

    private int Quorum => (servers.Count / 2) + 1;

    private bool Leads => _leader == Self;

    /// <summary>Z12: the zxid that a session remembers. It is in the new epoch as soon as that begins, also before its first write.</summary>
    private (long Epoch, long Position) Now => (_currentEpoch, _committed);

    private long HalfTickMs => Math.Max(1, settings[ZabSystem.TickTime] / 2);

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        foreach (EpochRecord record in Reload(kept).Cast<EpochRecord>())
        {
            (_acceptedEpoch, _currentEpoch) = (record.Accepted, record.Current);
        }

        _election = new LeaderElection(Self, Quorum);
        SetTimer(Tick, HalfTickMs);
        Look("it starts");
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Notification notification:
                OnNotification(from, notification);
                return;
            case FollowerInfo info when Leads:
                OnFollowerInfo(from, info);
                return;
            case FollowerInfo:
                // Whoever wants to follow does not lead: it is no heartbeat of a leader.
                return;
        }

        if (_phase == Phase.Looking)
        {
            return;
        }

        if (Leads && _learners.TryGetValue(from, out Learner? learner))
        {
            learner.HeardNs = NowNs;
            ReceiveAsLeader(from, learner, message);
        }
        else if (from == _leader)
        {
            SetTimer(LeaderSilent, settings[ZabSystem.TickTime] * settings[ZabSystem.SyncLimit]); // Z14
            ReceiveAsFollower(message);
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        switch (timer)
        {
            case Decide when _phase == Phase.Looking && _election.IsDecided: // Z2
                Follow(_election.Vote.Server);
                break;
            case TellAgain when _phase == Phase.Looking:
                Notify();
                SetTimer(TellAgain, FinalizeWaitMs * 2);
                break;
            case LeaderSilent when _phase == Phase.Broadcasting && !Leads: // Z13
                Look("the leader is silent");
                break;
            case Tick:
                OnTick();
                SetTimer(Tick, HalfTickMs);
                break;
        }
    }

    /// <summary>Z13.</summary>
    protected internal override void Disconnected(int from)
    {
        if (from == _leader && _phase != Phase.Looking)
        {
            Look("the connection to the leader broke");
        }
        else if (Leads && _learners.Remove(from) && _learners.Count + 1 < Quorum)
        {
            Look("too few follow");
        }
    }

    /// <summary>Z9 and Z12.</summary>
    protected internal override void Ask(Request request)
    {
        if (_phase != Phase.Broadcasting)
        {
            Answer(request, Clients.Answer.Refused("not serving"));
        }
        else if (request.Since.CompareTo(Now) > 0)
        {
            // A session does not go back: this server takes it only once it has caught up.
            Answer(request, Clients.Answer.Refused("the session has seen more than this server"));
        }
        else if (!request.IsWrite && (!request.Settings[ZabSystem.SyncBeforeRead] || Leads))
        {
            Answer(request, State.Read(request) with { At = Now });
        }
        else
        {
            _requests.Add(request.Id, request);
            if (!request.IsWrite)
            {
                Send(_leader, new SyncRequest(request.Id));
            }
            else if (Leads)
            {
                Propose(LogRecord.Of(_epoch, request), Self, request.Id);
            }
            else
            {
                Send(_leader, new Forward(request.Id, LogRecord.Of(_epoch, request)));
            }
        }
    }

    /// <summary>Z13 and Z14.</summary>
    private void OnTick()
    {
        if (_phase == Phase.Looking)
        {
            return;
        }

        long limitMs = settings[ZabSystem.TickTime] * settings[_phase == Phase.Broadcasting ? ZabSystem.SyncLimit : ZabSystem.InitLimit];
        if (!Leads)
        {
            if (_phase != Phase.Broadcasting && NowNs - _phaseNs > limitMs * Millisecond)
            {
                Look("the leader is silent");
            }
            else if (_phase == Phase.Discovering)
            {
                Send(_leader, new FollowerInfo(_acceptedEpoch));
            }

            return;
        }

        Send(_learners.Keys, new Ping(_epoch));
        if (++_halfTicks % 2 != 0)
        {
            return;
        }

        foreach (int silent in _learners
            .Where(learner => NowNs - learner.Value.HeardNs > limitMs * Millisecond)
            .Select(static learner => learner.Key)
            .ToArray())
        {
            _learners.Remove(silent);
        }

        // A server that only wants to follow is no follower yet: one that refuses an old epoch asks again and again, and would keep its leader in office.
        int followers = _phase == Phase.Broadcasting ? _learners.Values.Count(static learner => learner.HasEpoch) : _learners.Count;
        if (followers + 1 < Quorum && NowNs - _phaseNs > limitMs * Millisecond)
        {
            Look("too few follow");
        }
    }

    /// <summary>Z11: applies in order, and answers the clients of this server.</summary>
    private void CommitThrough(int end)
    {
        int before = _committed;
        _committed = Math.Max(_committed, Math.Min(end, End));
        ApplyThrough(_committed);
        for (int position = before + 1; position <= _committed; position++)
        {
            if (_origins.Remove(position, out (int Origin, long Request) origin)
                && origin.Origin == Self
                && _requests.Remove(origin.Request, out Request? request))
            {
                Answer(request, OutcomeAt(position) with { At = Now });
            }
        }

        foreach ((int position, Request request) in _reads.Where(read => read.Position <= _committed).ToArray())
        {
            _reads.Remove((position, request));
            Answer(request, State.Read(request) with { At = Now });
        }
    }

    /// <summary>Z10: the sync that zookeeper.forceSync=no leaves out.</summary>
    private void Durably(Action then)
    {
        if (settings[ZabSystem.ForceSync])
        {
            Sync(then);
        }
        else
        {
            then();
        }
    }

    /// <summary>Z4, Z5 and Z8: an epoch is durable before any message that depends on it.</summary>
    private void Remember(Action then) => Sync(new EpochRecord(_acceptedEpoch, _currentEpoch), then);

    /// <summary>A record of the journal.</summary>
    private sealed record EpochRecord(long Accepted, long Current);
}
