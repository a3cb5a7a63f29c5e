// Redis Cluster's failover. Replication is that of RedisServer.cs; the masters take the place of the Sentinels.
//
// References
//   "Redis cluster specification", cluster-spec.md in github.com/redis/redis-doc: "Failure detection" to "Replica rank".
//
// State
//   Durable:  who serves the slots and in which config epoch; the current epoch; the epoch of the last vote.
//   Volatile: when each node was heard last, the pings without an answer, and the flags PFAIL and FAIL.
//
// Invariant
//   A config epoch has one master, and the highest wins. The voters do not look at the candidate's data, so a failover may lose acknowledged writes.
//
// Steps
//   N1  Nodes gossip. Each pings one other node a second, and any after half a timeout. It flags a node PFAIL when a ping has had no answer for
//       cluster-node-timeout, which is some seconds more than the node has been silent.
//   N2  When a majority of the masters reports that, the flag becomes FAIL.
//   N3  A replica then waits 500 ms, up to 500 more, and 1 s for each replica with more data. It raises the epoch and asks the masters for votes.
//   N4  A master votes once in an epoch, and once in two timeouts.
//   N5  With a majority the replica takes the slots in a new config epoch. The old master becomes its replica, and loses what it alone had.
//   N6  A master that has flagged so many masters that no majority is left stops serving. That bounds the loss in a partition.
//   N7  A master that restarts serves only after 2 s (CLUSTER_WRITABLE_DELAY in cluster.c), so that it can hear first that it was replaced.
//   N8  A replica does not stand if its data are older than the validity factor allows. After a restart or a demotion they count as infinitely old,
//       until it has replicated from a master.
//   N9  A node that lost its disk has lost nodes.conf, and so its id. It stays out until an operator adds it.
using Veche.Lab.Clients;
using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Redis;

/// <summary>A node on the cluster bus: a server of the shard, or the master of another shard, which holds no data here.</summary>
internal sealed class ClusterNode(IReadOnlyList<int> shard, IReadOnlyList<int> voters, SettingValues settings) : RedisServer(shard[0], settings)
{
    private const int Cron = FirstOwnTimer + 1;
    private const int Elect = FirstOwnTimer + 2;
    private const long CronMs = 1000;
    private const long WritableDelayMs = 2000;

    private readonly int[] _nodes = [.. shard, .. voters];
    private readonly long _timeoutNs = settings[RedisClusterSystem.NodeTimeout] * Millisecond;
    private readonly long _validityFactor = settings[RedisClusterSystem.ValidityFactor];
    private readonly Dictionary<int, (Gossip Gossip, long AtNs)> _heard = [];
    private readonly Dictionary<int, long> _pingedNs = [];
    private readonly Dictionary<int, long> _unansweredSinceNs = [];
    private readonly HashSet<int> _votes = [];
    private ClusterConfiguration _view = new(shard[0], 0, 0, 0);
    private long _masterHeardNs;
    private long? _failedNs;
    private long _nextElectionNs;
    private long _nextVoteNs;
    private long _electionEpoch;
    private bool _hasReplicated;

    private bool HoldsData => shard.Contains(Self);

    /// <summary>Of all masters: the voters and the shard's own.</summary>
    private int Majority => ((voters.Count + 1) / 2) + 1;

    private Health Health => _failedNs is not null ? Health.Failed : IsSuspected(_view.Master) ? Health.Suspected : Health.Ok;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        RefuseEmptyDisk("is an unknown node until CLUSTER MEET"); // N9
        _view = kept.OfType<ClusterConfiguration>().LastOrDefault(_view);
        if (HoldsData)
        {
            base.Start(kept);
            TakeRole();
        }

        SetTimer(Cron, Random.Below(CronMs));
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Gossip gossip:
                OnGossip(from, gossip);
                break;
            case FailoverAuthRequest request:
                OnAuthRequest(from, request);
                break;
            case FailoverAuthAck ack when ack.Epoch == _electionEpoch && _votes.Add(from) && _votes.Count == Majority: // N5
                Tell($"wins the election of epoch {ack.Epoch}");
                Adopt(Self, ack.Epoch);
                break;
            case not FailoverAuthAck:
                _hasReplicated |= from == _view.Master;
                base.Receive(from, message);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        switch (timer)
        {
            case Cron:
                PingNext();
                Broadcast();
                Escalate();
                SetTimer(Cron, Math.Min(CronMs, _timeoutNs / 4 / Millisecond));
                break;
            case Elect when Health == Health.Failed: // N3
                _electionEpoch = _view.CurrentEpoch + 1;
                _votes.Clear();
                var request = new FailoverAuthRequest(_electionEpoch, _view.ConfigEpoch);
                Save(_view with { CurrentEpoch = _electionEpoch }, () => Send(voters, request));
                break;
            default:
                base.Ring(timer);
                break;
        }
    }

    /// <summary>N6 and N7.</summary>
    protected internal override void Ask(Request request)
    {
        if (IsPrimary && (_view.Master != Self || HasRestartedWithin(WritableDelayMs)
            || voters.Count(voter => _heard.ContainsKey(voter) && !IsSuspected(voter)) + 1 < Majority))
        {
            Answer(request, Clients.Answer.Refused("CLUSTERDOWN"));
        }
        else
        {
            base.Ask(request);
        }
    }

    /// <summary>N1. Any gossip of a node stands for its answer.</summary>
    private void PingNext()
    {
        int[] idle = [.. _nodes.Where(node => node != Self && !_unansweredSinceNs.ContainsKey(node))];
        if (idle.Length > 1)
        {
            // Not OrderBy: the native build's LINQ computes keys that the JIT's skips, and would draw more random numbers.
            Array.Sort(Array.ConvertAll(idle, node => (_pingedNs.GetValueOrDefault(node), Random.Next())), idle);
        }

        foreach (int node in idle.Where((node, place) => place == 0 || NowNs - _pingedNs.GetValueOrDefault(node) > _timeoutNs / 2))
        {
            _pingedNs[node] = _unansweredSinceNs[node] = NowNs;
        }
    }

    private bool IsSuspected(int node) => _unansweredSinceNs.TryGetValue(node, out long sinceNs) && NowNs - sinceNs > _timeoutNs;

    private void Broadcast() => Send(_nodes, new Gossip(_view, Health, End));

    /// <summary>What the other shards' masters have said lately.</summary>
    private IEnumerable<Gossip> Reports(long withinNs) =>
        _heard.Where(node => voters.Contains(node.Key) && NowNs - node.Value.AtNs <= withinNs).Select(static node => node.Value.Gossip);

    /// <summary>N1, N2 and N5.</summary>
    private void OnGossip(int from, Gossip gossip)
    {
        _heard[from] = (gossip, NowNs);
        _unansweredSinceNs.Remove(from);
        _view = _view with { CurrentEpoch = Math.Max(_view.CurrentEpoch, gossip.View.CurrentEpoch) };
        if (gossip.View.ConfigEpoch > _view.ConfigEpoch)
        {
            Adopt(gossip.View.Master, gossip.View.ConfigEpoch);
        }
        else if (from == _view.Master)
        {
            // A master that is back and was not replaced in two timeouts is healthy again.
            (_masterHeardNs, _failedNs) = (NowNs, NowNs - _failedNs > 2 * _timeoutNs ? null : _failedNs);
        }

        Escalate();
    }

    /// <summary>N2 and N3.</summary>
    private void Escalate()
    {
        if (Health == Health.Suspected
            && Reports(2 * _timeoutNs).Count(gossip => gossip.View.Master == _view.Master && gossip.Health != Health.Ok) + (HoldsData ? 0 : 1) >= Majority)
        {
            _failedNs = NowNs;
            Broadcast();
        }

        bool isFresh = _validityFactor == 0 || (_hasReplicated && NowNs - _masterHeardNs - _timeoutNs <= _validityFactor * _timeoutNs); // N8
        if (HoldsData && Health == Health.Failed && isFresh && NowNs >= _nextElectionNs)
        {
            int rank = _heard.Count(node => node.Key != _view.Master && node.Value.Gossip.Offset > End);
            _nextElectionNs = NowNs + Math.Max(4 * _timeoutNs, 4000 * Millisecond);
            SetTimer(Elect, 500 + Random.Below(500L) + (rank * 1000));
        }
    }

    /// <summary>N4.</summary>
    private void OnAuthRequest(int from, FailoverAuthRequest request)
    {
        if (Health == Health.Failed && request.Epoch >= _view.CurrentEpoch && request.Epoch > _view.LastVoteEpoch
            && request.ConfigEpoch >= _view.ConfigEpoch && NowNs >= _nextVoteNs)
        {
            _nextVoteNs = NowNs + (2 * _timeoutNs);
            Save(_view with { CurrentEpoch = request.Epoch, LastVoteEpoch = request.Epoch }, () => Send(from, new FailoverAuthAck(request.Epoch)));
        }
    }

    /// <summary>N5.</summary>
    private void Adopt(int master, long configEpoch)
    {
        (_masterHeardNs, _failedNs, _electionEpoch, _nextElectionNs, _nextVoteNs) = (NowNs, null, 0, 0, 0);
        _hasReplicated &= master != Self;
        Save(_view with { Master = master, ConfigEpoch = configEpoch }, () =>
        {
            Broadcast();
            if (HoldsData)
            {
                TakeRole();
            }
        });
    }

    private void TakeRole() => base.Receive(Self, new ReplicaOf(_view.Master == Self ? -1 : _view.Master, _view.ConfigEpoch));

    private void Save(ClusterConfiguration view, Action then) => Sync(_view = view, then);
}
