// Riak KV, after Dynamo: it stays available in a partition by writing to stand-ins, and keeps concurrent writes instead of ordering them.
//
// References
//   The Riak KV 2.2.3 manual, "Replication Properties".
//
// State
//   Vnode:       for each key its siblings and a version vector (RiakObject.cs), not synced by default.
//   Coordinator: which nodes are up, and the requests under way.
//
// Invariant
//   With allow_mult, a value disappears only when a write that had seen it supersedes it. A sloppy read quorum need not meet a write quorum, even with r +
//   w > n_val.
//
// Steps
//   D1  A key belongs to n_val partitions of the ring. For each whose node is down, the next node that is up runs a fallback vnode: a sloppy quorum.
//   D2  A write first reads the key for its causal context. The coordinator gives it a new dot, and drops the siblings that the context had seen.
//   D3  A vnode merges what it is sent with what it has. Concurrent writes stay side by side.
//   D4  A request needs r or w answers, from pr or pw primaries at least.
//   D5  A read merges the answers, and then repairs the vnodes that were behind.
//   D6  The client gets all siblings, or without allow_mult the one with the latest timestamp.
//   D7  A fallback hands its data to the primary when that is back, and then deletes it: hinted handoff.
//   D8  A node that lost its disk has lost the ring too, and stays out until an operator joins it.
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Simulation.Tracing;
using Replies = System.Collections.Generic.List<(int Node, Veche.Lab.Systems.Riak.VnodeReply Reply)>;

namespace Veche.Lab.Systems.Riak;

/// <summary>A node runs the vnodes of its partitions and fallbacks for those of others, and coordinates the requests of its clients.</summary>
internal sealed class RiakNode(IReadOnlyList<int> nodes, SettingValues settings) : Node
{
    private const int Tick = 0;
    private const int Handoff = 1;
    private const long TickMs = 250;
    private const long HandoffMs = 10_000;
    private const long TimeoutMs = 4000;
    private const int PartitionsOfNode = 8;

    private readonly Dictionary<(int Partition, string Key), RiakObject> _stored = [];

    /// <summary>What this process has coordinated, so that each of its dots comes with those before it.</summary>
    private readonly Dictionary<string, RiakObject> _coordinated = [];

    private readonly Dictionary<int, long> _heardNs = [];
    private readonly Dictionary<long, Pending> _pending = [];

    /// <summary>A new one for each start, because a restarted node may have forgotten which dots it has used.</summary>
    private long _actor;
    private long _lastId;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        RefuseEmptyDisk("has no ring until an operator joins it"); // D8
        foreach (Stored copy in kept.Cast<Stored>())
        {
            Keep(copy);
        }

        _lastId = _actor = Random.Below(1L << 40) << 20;
        foreach (int node in nodes)
        {
            _heardNs[node] = NowNs;
        }

        SetTimer(Tick, TickMs);
        SetTimer(Handoff, HandoffMs);
        Show(TraceRole.Follower, 0);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        _heardNs[from] = NowNs;
        switch (message)
        {
            case Get get:
                Deliver(from, new VnodeReply(get.Id, get.Partition, get.Key is null ? [.. All()] : [CopyOf(get.Partition, get.Key)]));
                break;
            case Put put:
                OnPut(from, put);
                break;
            case VnodeReply reply when _pending.TryGetValue(reply.Id, out Pending? pending):
                pending.Replies.Add((from, reply));
                if (pending.IsEnough(pending.Replies) && _pending.Remove(reply.Id))
                {
                    pending.Then(pending.Replies);
                }

                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Disconnected(int from) => _heardNs.Remove(from);

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer == Handoff)
        {
            HandOff();
            SetTimer(Handoff, HandoffMs);
            return;
        }

        Send(nodes, new NetTick());
        foreach ((long id, Pending pending) in _pending.Where(pending => pending.Value.UntilNs <= NowNs).ToArray())
        {
            _pending.Remove(id);
            pending.OnTimeout?.Invoke(pending.Replies);
        }

        SetTimer(Tick, Math.Max(TickMs, Math.Min(1000, settings[RiakSystem.TickTime] * 1000 / 4)));
    }

    /// <summary>D2 and D5.</summary>
    protected internal override void Ask(Request request)
    {
        if (request.Kind == RequestKind.ReadAll)
        {
            ReadAll(request);
            return;
        }

        Coordinate(request, isPut: false, (id, partition) => new Get(id, partition, request.Key), replies =>
        {
            RiakObject found = Merged(replies.Select(static reply => reply.Reply.Copies[0]));
            string? value = found.Show(settings[RiakSystem.AllowMult]);
            if (request.Kind == RequestKind.Read)
            {
                Answer(request, Clients.Answer.Of(value));
                Repair(replies, found);
            }
            else if (request.Kind == RequestKind.CompareAndSet && value != request.Expected)
            {
                Answer(request, Clients.Answer.Differs);
            }
            else
            {
                RiakObject written = _coordinated.GetValueOrDefault(request.Key, RiakObject.Empty).Put(found, request.Value, _actor, WallNs);
                _coordinated[request.Key] = written;
                Coordinate(request, isPut: true, (id, partition) => new Put(id, [new Stored(partition, request.Key, written)]), _ =>
                    Answer(request, Clients.Answer.Done));
            }
        });
    }

    private static RiakObject Merged(IEnumerable<Stored> copies) => copies.Aggregate(RiakObject.Empty, static (all, copy) => all.Merge(copy.Object));

    private int OwnerOf(int partition) => nodes[partition % nodes.Count];

    private bool IsUp(int node) =>
        node == Self || (_heardNs.TryGetValue(node, out long heardNs) && NowNs - heardNs <= settings[RiakSystem.TickTime] * 750 * Millisecond);

    /// <summary>D1.</summary>
    private (int Partition, int Node)[] PreferenceList(string key)
    {
        int first = key.Aggregate(0, (hash, letter) => ((hash * 31) + letter) % (nodes.Count * PartitionsOfNode));
        int count = (int)settings[RiakSystem.Replicas];
        int[] fallbacks = [.. Enumerable.Range(first + count, nodes.Count).Select(OwnerOf).Where(IsUp)];
        int used = 0;
        return [.. Enumerable.Range(first, count)
            .Select(partition => (partition, IsUp(OwnerOf(partition)) ? OwnerOf(partition) : fallbacks[used++ % fallbacks.Length]))];
    }

    /// <summary>D4: asks the whole preference list, and goes on when enough vnodes, and enough primaries among them, have answered.</summary>
    private void Coordinate(Request request, bool isPut, Func<long, int, Message> ask, Action<Replies> then)
    {
        int primaries = RiakSystem.CountOf(request.Settings, isPut ? RiakSystem.Pw : RiakSystem.Pr);
        int needed = isPut
            ? Math.Max(RiakSystem.CountOf(request.Settings, RiakSystem.W), RiakSystem.CountOf(request.Settings, RiakSystem.Dw))
            : RiakSystem.CountOf(request.Settings, RiakSystem.R);
        (int Partition, int Node)[] list = PreferenceList(request.Key);
        if (needed > list.Length || list.Count(vnode => vnode.Node == OwnerOf(vnode.Partition)) < primaries)
        {
            // The write's dot may still travel with a later one, so a failed write is not known not to have happened.
            string reason = needed > list.Length ? "n_val_violation" : isPut ? "pw_val_unsatisfied" : "pr_val_unsatisfied";
            Answer(request, isPut ? Clients.Answer.Unknown(reason) : Clients.Answer.Refused(reason));
            return;
        }

        long id = Await(
            replies => replies.Count >= needed && replies.Count(reply => reply.Node == OwnerOf(reply.Reply.Partition)) >= primaries,
            then,
            _ => Answer(request, Clients.Answer.Unknown("timeout")));
        foreach ((int partition, int node) in list)
        {
            Deliver(node, ask(id, partition));
        }
    }

    /// <summary>D3, at a vnode.</summary>
    private void OnPut(int from, Put put)
    {
        foreach (Stored copy in put.Copies)
        {
            Store(copy with { Object = CopyOf(copy.Partition, copy.Key).Object.Merge(copy.Object) });
        }

        var reply = new VnodeReply(put.Id, put.Copies[0].Partition, []);
        if (settings[RiakSystem.SyncStrategy] == "o_sync")
        {
            Sync(() => Deliver(from, reply));
        }
        else
        {
            Deliver(from, reply);
        }
    }

    /// <summary>D5: after the answer, so that a later read may still show less.</summary>
    private void Repair(Replies replies, RiakObject found)
    {
        foreach ((int node, VnodeReply reply) in replies.Where(reply => !reply.Reply.Copies[0].Object.Descends(found)))
        {
            Deliver(node, new Put(0, [reply.Copies[0] with { Object = found }]));
        }
    }

    /// <summary>D7.</summary>
    private void HandOff()
    {
        foreach (IGrouping<int, Stored> hinted in All().GroupBy(copy => OwnerOf(copy.Partition)).Where(owner => owner.Key != Self && IsUp(owner.Key)))
        {
            Stored[] copies = [.. hinted];
            Send(hinted.Key, new Put(Await(static _ => true, _ => Forget(copies), onTimeout: null), copies));
        }
    }

    /// <summary>D7: only what has not changed since it was sent.</summary>
    private void Forget(Stored[] handedOff)
    {
        foreach (Stored copy in handedOff.Where(copy => CopyOf(copy.Partition, copy.Key) == copy))
        {
            Store(copy with { Object = RiakObject.Empty });
        }
    }

    /// <summary>The final read takes what every node has that still answers.</summary>
    private void ReadAll(Request request)
    {
        long id = Await(replies => replies.Count == nodes.Count, Finish, Finish);
        foreach (int node in nodes)
        {
            Deliver(node, new Get(id, 0, null));
        }

        void Finish(Replies replies) => Answer(request, Clients.Answer.Of(replies
            .SelectMany(static reply => reply.Reply.Copies)
            .GroupBy(static copy => copy.Key)
            .ToDictionary(static key => key.Key, key => Merged(key).Show(settings[RiakSystem.AllowMult])!)));
    }

    private IEnumerable<Stored> All() => _stored.Select(static copy => new Stored(copy.Key.Partition, copy.Key.Key, copy.Value));

    private Stored CopyOf(int partition, string key) => new(partition, key, _stored.GetValueOrDefault((partition, key), RiakObject.Empty));

    private void Store(Stored copy)
    {
        Keep(copy);
        Write(copy);
    }

    private void Keep(Stored copy)
    {
        if (copy.Object != RiakObject.Empty)
        {
            _stored[(copy.Partition, copy.Key)] = copy.Object;
            Holds(copy.Key);
        }
        else if (_stored.Remove((copy.Partition, copy.Key)) && !PreferenceList(copy.Key).Any(vnode => _stored.ContainsKey((vnode.Partition, copy.Key))))
        {
            Drops(copy.Key, "it is handed off");
        }
    }

    private long Await(
        Func<Replies, bool> isEnough,
        Action<Replies> then,
        Action<Replies>? onTimeout)
    {
        _pending.Add(++_lastId, new Pending(isEnough, then, onTimeout, NowNs + (TimeoutMs * Millisecond)));
        return _lastId;
    }

    private void Deliver(int to, Message message)
    {
        if (to == Self)
        {
            Receive(Self, message);
        }
        else
        {
            Send(to, message);
        }
    }

    /// <summary>What a coordinator waits for.</summary>
    private sealed record Pending(
        Func<Replies, bool> IsEnough,
        Action<Replies> Then,
        Action<Replies>? OnTimeout,
        long UntilNs)
    {
        public Replies Replies { get; } = [];
    }
}
