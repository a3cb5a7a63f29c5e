// Cassandra: no leader and no log. Any node coordinates a request, and the value with the latest timestamp wins.
//
// References
//   "How are read requests accomplished?": docs.datastax.com/en/cassandra-oss/3.0/cassandra/dml/dmlClientRequestsRead.html.
//
// State
//   Replica:     a value and its timestamp for each key; the commit log, synced every 10 s by default; Paxos state for each key.
//   Coordinator: the requests under way, and hints for replicas that missed a write.
//
// Invariant
//   Replicas that have received the same writes hold the same value, in whatever order they came. With R + W > N a read meets every acknowledged write.
//   That is not linearizable, because clocks order the writes.
//
// Steps
//   C1  The coordinator stamps a write with its clock, and sends it to all replicas.
//   C2  A replica keeps the later value, appends to its commit log, and answers.
//   C3  The write is acknowledged when the consistency level is met (ConsistencyLevels.cs).
//   C4  A replica that does not answer gets a hint, which is replayed later. A write that timed out is not undone.
//   C5  A read asks as many replicas as its level needs, and the others too if these are slow.
//   C6  The latest value wins. Replicas that lacked it are repaired before the answer, so that quorum reads do not go back.
//   C7  IF and SERIAL run Paxos for the key (LightweightTransaction.cs, PaxosReplica.cs).
//   C8  A node that lost its disk has a new host id, and does not join under an address that the ring knows (checkForEndpointCollision).
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Cassandra;

/// <summary>A node is a replica of everything, and coordinates the requests of its own clients.</summary>
internal sealed class CassandraNode(IReadOnlyList<int> nodes, ConsistencyLevels levels, SettingValues settings) : Node
{
    /// <summary>Ballots are by the clock, and so many coordinators may have one in the same microsecond.</summary>
    public const long BallotsOfMicrosecond = 16;

    private const int SyncLog = 0;
    private const int Look = 1;
    private const long LookMs = 100;

    /// <summary>A read that has waited for so long when the coordinator looks counts as slow.</summary>
    private const long SlowReadMs = 10;

    /// <summary>Hints are sent again this often, until their replica takes them.</summary>
    private const long HintMs = 10_000;

    private readonly SortedDictionary<string, Cell> _cells = new(StringComparer.Ordinal);
    private readonly Dictionary<long, Pending> _pending = [];
    private readonly SortedDictionary<int, List<Cell>> _hints = [];
    private readonly PaxosReplica _paxos = new();
    private readonly SortedDictionary<long, (LightweightTransaction Paxos, Request Request, long UntilNs)> _transactions = [];
    private long _lastId;
    private long _hintedNs;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        RefuseEmptyDisk("joins only with replace_address"); // C8
        foreach (object record in kept)
        {
            if (record is Cell cell)
            {
                Keep(cell);
            }
            else if (record is Hint hint)
            {
                HintsFor(hint.Node).Add(hint.Cell);
            }
            else
            {
                _paxos.Redo(record);
            }
        }

        // What an earlier process asked is answered to nobody.
        _lastId = Random.Below(1L << 40) << 20;
        SetTimer(SyncLog, settings[CassandraSystem.CommitLogSyncPeriod]);
        SetTimer(Look, LookMs);
        Show(TraceRole.Follower, 0);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Mutation mutation:
                foreach (Cell cell in mutation.Cells)
                {
                    Keep(cell);
                    Write(cell);
                }

                Logged(() => Reply(from, new MutationDone(mutation.Id)));
                break;
            case MutationDone done when _pending.TryGetValue(done.Id, out Pending? pending):
                pending.Done.Add(from);
                CheckWrite(done.Id, pending);
                break;
            case ReadCommand read:
                Reply(from, new ReadDone(read.Id, read.Key is null ? [.. _cells.Values] : _cells.TryGetValue(read.Key, out Cell? found) ? [found] : []));
                break;
            case ReadDone done when _pending.TryGetValue(done.Id, out Pending? pending):
                pending.Answers[from] = done.Cells;
                CheckRead(done.Id, pending);
                break;
            case PaxosPrepare or PaxosPropose:
                (object record, Message answer) = _paxos.Take(message, _cells.GetValueOrDefault);
                Sync(record, () => Reply(from, answer));
                break;
            case PaxosPromise promise when _transactions.TryGetValue(promise.Id, out (LightweightTransaction Paxos, Request, long) transaction):
                transaction.Paxos.OnPromise(from, promise);
                break;
            case PaxosAccepted accepted when _transactions.TryGetValue(accepted.Id, out (LightweightTransaction Paxos, Request, long) transaction):
                transaction.Paxos.OnAccepted(from, accepted);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer == SyncLog)
        {
            Sync(static () => { });
            SetTimer(SyncLog, settings[CassandraSystem.CommitLogSyncPeriod]);
            return;
        }
        foreach ((long id, Pending pending) in _pending.Where(pending => pending.Value.UntilNs <= NowNs).ToArray())
        {
            _pending.Remove(id);
            TimeOut(pending);
        }

        foreach ((long id, Pending pending) in _pending.Where(pending => pending.Value.SpeculateNs <= NowNs).ToArray())
        {
            Speculate(id, pending);
        }

        foreach ((long id, (LightweightTransaction paxos, Request request, long untilNs)) in _transactions.ToArray())
        {
            if (untilNs <= NowNs)
            {
                _transactions.Remove(id);
                Answer(request, Clients.Answer.Unknown("the transaction did not end in time"));
            }
            else if (paxos.MustBeginAgain && Random.Chance(0.5))
            {
                paxos.Begin();
            }
        }

        if (NowNs - _hintedNs >= HintMs * Millisecond)
        {
            _hintedNs = NowNs;
            foreach ((int node, List<Cell> cells) in _hints.Where(static hints => hints.Value.Count > 0))
            {
                _pending.Add(
                    ++_lastId, new Pending { Hints = [.. cells], HintsFor = node, UntilNs = NowNs + (settings[CassandraSystem.WriteTimeout] * Millisecond) });
                Send(node, new Mutation(_lastId, [.. cells]));
            }
        }

        SetTimer(Look, LookMs);
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request)
    {
        string level = request.Settings[request.IsWrite ? CassandraSystem.WriteLevel : CassandraSystem.ReadLevel];
        if (request.IsWrite ? request.Settings[CassandraSystem.Conditional] : level is "SERIAL" or "LOCAL_SERIAL")
        {
            Begin(request, request.IsWrite ? request.Settings[CassandraSystem.SerialLevel] : level);
        }
        else if (request.Kind != RequestKind.ReadAll && levels.Of(level).Any(static group => group.Count > group.Among.Count))
        {
            Answer(request, Clients.Answer.Missing("Unavailable: there are fewer replicas than the consistency level needs"));
        }
        else if (request.Kind == RequestKind.CompareAndSet)
        {
            // A client that reads, compares, and then writes: nothing keeps another from doing the same meanwhile.
            Read(request.Key, request, cells => WriteIfExpected(request, cells));
        }
        else if (request.IsWrite)
        {
            Write(request, new Cell(request.Key, request.Value, WallNs / 1000));
        }
        else
        {
            Read(request.Kind == RequestKind.ReadAll ? null : request.Key, request, cells => Answer(request, request.Kind == RequestKind.ReadAll
                ? Clients.Answer.Of(cells.ToDictionary(static cell => cell.Key, static cell => cell.Value))
                : Clients.Answer.Of(cells.FirstOrDefault()?.Value)));
        }
    }

    /// <summary>C7.</summary>
    private void Begin(Request request, string level)
    {
        long id = ++_lastId;
        IReadOnlyList<int> replicas = levels.Of(level)[0].Among;
        Action<Cell, Action> commit = (cell, then) => Commit(cell, level, then);
        var transaction = new LightweightTransaction(id, NewBallot, !settings[CassandraSystem.Unsettled], request, replicas, Reply, commit, answer =>
        {
            if (_transactions.Remove(id))
            {
                Answer(request, answer);
            }
        });
        _transactions.Add(id, (transaction, request, NowNs + (settings[CassandraSystem.WriteTimeout] * Millisecond)));
        transaction.Begin();
    }

    /// <summary>By the clock, but above what others were promised: a clock that is behind does not keep a coordinator out.</summary>
    private long NewBallot(long above) => (Math.Max(WallNs / 1000, (above / BallotsOfMicrosecond) + 1) * BallotsOfMicrosecond) + Self;

    /// <summary>C7. Commits a transaction: an ordinary write of a quorum, with the transaction's time.</summary>
    private void Commit(Cell cell, string level, Action then)
    {
        long id = ++_lastId;
        _pending.Add(
            id,
            new Pending { Cell = cell, Needs = levels.Of(level), Then = then, UntilNs = NowNs + (settings[CassandraSystem.WriteTimeout] * Millisecond) });
        foreach (int node in nodes)
        {
            Reply(node, new Mutation(id, [cell]));
        }
    }

    private void WriteIfExpected(Request request, IReadOnlyList<Cell> cells)
    {
        if (cells.FirstOrDefault()?.Value == request.Expected)
        {
            Write(request, new Cell(request.Key, request.Value, WallNs / 1000));
        }
        else
        {
            Answer(request, Clients.Answer.Differs);
        }
    }

    /// <summary>C2.</summary>
    private void Logged(Action then)
    {
        if (settings[CassandraSystem.CommitLogSync] != "periodic")
        {
            Sync(then);
        }
        else
        {
            then();
        }
    }

    /// <summary>C2.</summary>
    private void Keep(Cell cell)
    {
        _cells[cell.Key] = Cell.Newer(_cells.GetValueOrDefault(cell.Key), cell)!;
        Holds(cell.Key);
    }

    /// <summary>C1.</summary>
    private void Write(Request request, Cell cell)
    {
        long id = ++_lastId;
        _pending.Add(id, new Pending
        {
            Request = request,
            Cell = cell,
            Needs = levels.Of(request.Settings[CassandraSystem.WriteLevel]),
            UntilNs = NowNs + (settings[CassandraSystem.WriteTimeout] * Millisecond),
        });
        foreach (int node in nodes)
        {
            Reply(node, new Mutation(id, [cell]));
        }
    }

    /// <summary>C3.</summary>
    private void CheckWrite(long id, Pending pending)
    {
        if (pending.Hints is { } hints)
        {
            _pending.Remove(id);
            _hints[pending.HintsFor].RemoveAll(hints.ToHashSet().Contains);
            return;
        }

        if (!pending.IsAnswered && pending.IsMetBy(pending.Done))
        {
            pending.IsAnswered = true;
            pending.Then?.Invoke();
            if (pending.Request is { IsWrite: true } request)
            {
                Answer(request, Clients.Answer.Done);
            }
        }

        if (pending.Done.Count == nodes.Count)
        {
            _pending.Remove(id);
        }
    }

    /// <summary>C4. Replicas that did not answer get a hint. Whoever waited for them does not know.</summary>
    private void TimeOut(Pending pending)
    {
        if (pending.Cell is { } cell)
        {
            foreach (int node in nodes.Where(node => !pending.Done.Contains(node)))
            {
                HintsFor(node).Add(cell);
                Write(new Hint(node, cell));
            }
        }

        if (!pending.IsAnswered && pending is { Request.Kind: RequestKind.ReadAll } && pending.Answers.Count * 2 > nodes.Count)
        {
            // A node that is gone for good cannot be waited for.
            FinishRead(pending);
        }
        else if (!pending.IsAnswered && pending.Request is { } request)
        {
            bool isAny = request.IsWrite && request.Settings[CassandraSystem.WriteLevel] == "ANY";
            Answer(request, isAny ? Clients.Answer.Done : Clients.Answer.Unknown("too few replicas answered in time"));
        }
    }

    private List<Cell> HintsFor(int node)
    {
        if (!_hints.TryGetValue(node, out List<Cell>? hints))
        {
            _hints.Add(node, hints = []);
        }

        return hints;
    }

    /// <summary>C5.</summary>
    private void Read(string? key, Request request, Action<IReadOnlyList<Cell>> then)
    {
        long id = ++_lastId;
        var pending = new Pending
        {
            Request = request,
            Key = key,
            Needs = levels.Of(key is null ? "ALL" : request.Settings[CassandraSystem.ReadLevel]),
            Read = then,
            UntilNs = NowNs + (settings[CassandraSystem.ReadTimeout] * Millisecond),
            SpeculateNs = settings[CassandraSystem.SpeculativeRetry] == "NONE" ? long.MaxValue : NowNs + (SlowReadMs * Millisecond),
        };
        _pending.Add(id, pending);

        // The nearest first: this node, then its data centre, and among equals by chance.
        int[] others = [.. nodes.Where(node => node != Self)];
        Random.Shuffle(others);
        int[] nearest = [Self, .. others.OrderByDescending(levels.Local.Contains)];
        AskToRead(id, pending, pending.Needs.SelectMany(group => nearest.Where(group.Among.Contains).Take(group.Count)));
        if (settings[CassandraSystem.SpeculativeRetry] == "ALWAYS")
        {
            Speculate(id, pending);
        }
    }

    /// <summary>C5. Rapid read protection: a replica that was asked may be down, so the others that count for the level are asked too.</summary>
    private void Speculate(long id, Pending pending)
    {
        pending.SpeculateNs = long.MaxValue;
        AskToRead(id, pending, pending.Needs.SelectMany(static group => group.Among));
    }

    private void AskToRead(long id, Pending pending, IEnumerable<int> replicas)
    {
        foreach (int node in replicas.Where(pending.Asked.Add))
        {
            Reply(node, new ReadCommand(id, pending.Key));
        }
    }

    private void CheckRead(long id, Pending pending)
    {
        if (!pending.IsMetBy(pending.Answers.Keys) || pending.IsAnswered)
        {
            return;
        }

        _pending.Remove(id);
        FinishRead(pending);
    }

    /// <summary>C6.</summary>
    private void FinishRead(Pending pending)
    {
        pending.IsAnswered = true;
        SortedDictionary<string, Cell> newest = new(StringComparer.Ordinal);
        foreach (Cell cell in pending.Answers.Values.SelectMany(static cells => cells))
        {
            newest[cell.Key] = Cell.Newer(newest.GetValueOrDefault(cell.Key), cell)!;
        }

        Cell[] result = [.. newest.Values];
        bool repairs = settings[CassandraSystem.ReadRepair] != "NONE" && pending.Request!.Kind != RequestKind.ReadAll;
        int[] behind = [.. pending.Answers.Where(answer => repairs && result.Any(cell => !answer.Value.Contains(cell))).Select(static answer => answer.Key)];
        if (behind.Length == 0)
        {
            pending.Read!(result);
            return;
        }

        long repair = ++_lastId;
        _pending.Add(
            repair,
            new Pending
            {
                Needs = [(behind, behind.Length)],
                Then = () => pending.Read!(result),
                Request = null,
                UntilNs = NowNs + (settings[CassandraSystem.WriteTimeout] * Millisecond)
            });
        foreach (int node in behind)
        {
            Reply(node, new Mutation(repair, result));
        }
    }

    private void Reply(int to, Message message)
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

    /// <summary>A record of the journal: a replica did not get this.</summary>
    private sealed record Hint(int Node, Cell Cell);

    /// <summary>What a coordinator waits for.</summary>
    private sealed class Pending
    {
        public Request? Request { get; init; }

        public Cell? Cell { get; init; }

        public IReadOnlyList<Cell>? Hints { get; init; }

        public int HintsFor { get; init; }

        public (IReadOnlyList<int> Among, int Count)[] Needs { get; init; } = [];

        /// <summary>What a read asks for; null for all keys.</summary>
        public string? Key { get; init; }

        public long SpeculateNs { get; set; } = long.MaxValue;

        public HashSet<int> Asked { get; } = [];

        public required long UntilNs { get; init; }

        public Action? Then { get; init; }

        public Action<IReadOnlyList<Cell>>? Read { get; init; }

        public SortedSet<int> Done { get; } = [];

        public SortedDictionary<int, IReadOnlyList<Cell>> Answers { get; } = [];

        public bool IsAnswered { get; set; }

        public bool IsMetBy(IEnumerable<int> answered) => Needs.All(group => answered.Count(group.Among.Contains) >= group.Count);
    }
}
