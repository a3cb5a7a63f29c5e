// A replicated ClickHouse table. Any replica takes inserts; Keeper (Coordination/Keeper.cs) orders the metadata, and the data go from replica to replica.
//
// References
//   The ClickHouse manual on the setting select_sequential_consistency.
//
// State
//   Replica: its parts, not synced by default.
//   Keeper:  which blocks were inserted, which replica has which part, and the one insert that waits for its quorum.
//
// Invariant
//   A part exists once Keeper lists it, and every replica eventually fetches it, as long as one that has it survives.
//
// Steps
//   H1  The replica writes the part to its own disk.
//   H2  It registers the part in one Keeper transaction. Without a quorum the insert is answered now, with one copy.
//   H3  The other replicas learn of the part, fetch it, and register their copies.
//   H4  With insert_quorum the insert is answered when so many copies are registered. It is refused while fewer replicas have a session with Keeper.
//   H5  With insert_quorum_parallel=0 only one insert at a time waits for its quorum, so quorum inserts have an order.
//   H6  Only then can a sequential read work: a replica that lacks a quorum insert refuses it, and the insert that still waits is hidden.
//   H7  A server that lost its disk has no table until an operator restores it ("Recovery After Complete Data Loss" in the manual).
using System.Globalization;
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Lab.Systems.Coordination;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.ClickHouse;

/// <summary>A replica of the table. Keeper says which parts there are and who has them; the parts themselves go from replica to replica.</summary>
internal sealed class TableReplica(IReadOnlyList<int> replicas, int number, int keeper, SettingValues settings) : Node
{
    private const int Look = 0;
    private const long LookMs = 1000;
    private const long SessionMs = 30_000;

    /// <summary>Without an answer of Keeper for so long the table is read-only.</summary>
    private const long OperationTimeoutMs = 10_000;

    private const string Active = "is_active/";
    private const string Parts = "parts/";
    private const string QuorumStatus = "quorum/status";
    private const string LastQuorumPart = "quorum/last_part";

    private readonly State _state = new();
    /// <summary>Who has which part, as Keeper says.</summary>
    private readonly Dictionary<string, SortedSet<string>> _holders = new(StringComparer.Ordinal);

    private readonly HashSet<string> _active = [];
    private readonly HashSet<string> _withQuorum = [];
    private readonly SortedSet<string> _missing = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, (Request Request, long SinceNs, bool IsWritten)> _inserts = new(StringComparer.Ordinal);
    private KeeperSession _keeper = null!;

    private string Me => (number + 1).ToString(CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        RefuseEmptyDisk("has no table until an operator restores the replica"); // H7
        foreach (Part part in kept.Cast<Part>())
        {
            Keep(part);
        }

        _keeper = new KeeperSession(1 + Random.Below(1L << 30), SessionMs, message => Send(keeper, message));
        Activate();
        Show(TraceRole.Follower, 0);
        SetTimer(Look, 0);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case FetchPart fetch:
                // Another replica may hear of an insert from Keeper before this one does.
                Send(from, new Part(fetch.Key, _state.Values.GetValueOrDefault(fetch.Key) ?? _inserts.GetValueOrDefault(fetch.Key).Request?.Value));
                break;
            case Part { Value: { } value } part when _missing.Remove(part.Key):
                Store(part with { Value = value }, () => _keeper.Commit([], [new Change(PathOf(part.Key, Me), string.Empty)], static _ => { }));
                break;
            default:
                if (_keeper.Take(message, NowNs) is { } changes)
                {
                    OnNews(changes);
                }

                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        _keeper.KeepAlive();
        foreach (string key in _missing)
        {
            Fetch(key);
        }

        foreach ((string key, (Request request, long sinceNs, bool isWritten)) in _inserts.ToArray())
        {
            long limitMs = isWritten ? request.Settings[ClickHouseSystem.InsertQuorumTimeout] : OperationTimeoutMs;
            if (NowNs - sinceNs > limitMs * Millisecond)
            {
                _inserts.Remove(key);
                Answer(request, Clients.Answer.Unknown(isWritten ? "too few replicas have it" : "Keeper does not answer"));
            }
        }

        SetTimer(Look, LookMs);
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request)
    {
        if (request.Kind == RequestKind.CompareAndSet)
        {
            Answer(request, Clients.Answer.Missing("an insert does not depend on what is there"));
        }
        else if (!request.IsWrite)
        {
            Read(request);
        }
        else if (!_keeper.HasView || NowNs - _keeper.HeardNs > OperationTimeoutMs * Millisecond)
        {
            Answer(request, Clients.Answer.Refused("table is in read-only mode"));
        }
        else if (_inserts.ContainsKey(request.Key) || _holders.ContainsKey(request.Key) || _state.Values.ContainsKey(request.Key))
        {
            Answer(request, Clients.Answer.Missing("a key is inserted once, and this one is there already"));
        }
        else if (QuorumOf(request) > Math.Max(1, _active.Count))
        {
            Answer(request, Clients.Answer.Missing("TOO_FEW_LIVE_REPLICAS"));
        }
        else
        {
            Insert(request);
        }
    }

    private static string PathOf(string key, string replica) => $"{Parts}{key}/{replica}";

    private long QuorumOf(Request request) => ClickHouseSystem.QuorumOf(request.Settings, replicas.Count);

    /// <summary>H4: the key goes with the session.</summary>
    private void Activate() => _keeper.Commit([], [new Change(Active + Me, string.Empty, IsOfSession: true)], static _ => { });

    /// <summary>H6.</summary>
    private void Read(Request request)
    {
        if (!request.Settings[ClickHouseSystem.Sequential] || request.Settings[ClickHouseSystem.InsertQuorumParallel])
        {
            Answer(request, _state.Read(request));
            return;
        }

        // Keeper confirms that this replica knows of the last insert that reached its quorum.
        _keeper.Commit([new Condition(LastQuorumPart, _keeper.RevisionOf(LastQuorumPart))], [], isCurrent => Answer(
            request,
            !isCurrent || _missing.Any(_withQuorum.Contains) ? Clients.Answer.Refused("REPLICA_IS_NOT_IN_QUORUM")
            : AwaitingQuorum()?.Key == request.Key ? Clients.Answer.Of(value: null)
            : _state.Read(request)));
    }

    /// <summary>The insert that waits for its quorum, where only one may.</summary>
    private (string Key, int Quorum)? AwaitingQuorum() =>
        _keeper[QuorumStatus]?.Split(' ') is [{ } key, { } quorum] ? (key, int.Parse(quorum, CultureInfo.InvariantCulture)) : null;

    /// <summary>H1 and H2.</summary>
    private void Insert(Request request)
    {
        bool hasQuorum = QuorumOf(request) > 1;
        bool isAlone = hasQuorum && !request.Settings[ClickHouseSystem.InsertQuorumParallel];
        _inserts.Add(request.Key, (request, NowNs, false));
        var part = new Part(request.Key, request.Value);
        Write(part, settings[ClickHouseSystem.FsyncAfterInsert], () =>
        {
            // The hash of a block recognises the same insert when it is repeated.
            List<Condition> conditions = [new($"blocks/{request.Key}", 0)];
            List<Change> changes = [new($"blocks/{request.Key}", Me), new(PathOf(request.Key, Me), string.Empty)];
            if (isAlone)
            {
                conditions.Add(new Condition(QuorumStatus, 0));
                changes.Add(new Change(QuorumStatus, string.Create(CultureInfo.InvariantCulture, $"{request.Key} {QuorumOf(request)}")));
            }

            _keeper.Commit(conditions, changes, succeeded =>
            {
                if (!succeeded)
                {
                    Write(part with { Value = null }, settings[ClickHouseSystem.FsyncAfterInsert], () =>
                        End(request.Key, Clients.Answer.Refused("another insert with a quorum is under way, or the block is there already")));
                    return;
                }

                Keep(part);
                _missing.Remove(request.Key);
                if (!hasQuorum)
                {
                    End(request.Key, Clients.Answer.Done);
                }
                else if (_inserts.TryGetValue(request.Key, out (Request Request, long SinceNs, bool) insert))
                {
                    _inserts[request.Key] = (insert.Request, insert.SinceNs, true);
                    CountReplicas(request.Key);
                }
            });
        });
    }

    private void Store(Part part, Action then)
    {
        Keep(part);
        Write(part, settings[ClickHouseSystem.FsyncAfterInsert], then);
    }

    /// <summary>A part without a value is one that Keeper refused.</summary>
    private void Keep(Part part)
    {
        if (part.Value is null)
        {
            _state.Remove(part.Key);
            Drops(part.Key, "Keeper refused it");
        }
        else
        {
            _state.Set(part.Key, part.Value);
            Holds(part.Key);
        }
    }

    private void End(string key, Answer answer)
    {
        if (_inserts.Remove(key, out (Request Request, long, bool) insert))
        {
            Answer(insert.Request, answer);
        }
    }

    /// <summary>H3 to H5.</summary>
    private void OnNews(IReadOnlyList<Happened> changes)
    {
        foreach (Happened change in changes)
        {
            if (change.Value is null)
            {
                if (_active.Remove(change.Key) && change.Key == Active + Me)
                {
                    Activate();
                }
            }
            else if (change.Key.StartsWith(Active, StringComparison.Ordinal))
            {
                _active.Add(change.Key);
            }
            else if (change.Key == LastQuorumPart)
            {
                _withQuorum.Add(change.Value);
                CountReplicas(change.Value);
            }
            else if (change.Key.StartsWith(Parts, StringComparison.Ordinal))
            {
                int slash = change.Key.LastIndexOf('/');
                OnPart(change.Key[Parts.Length..slash], change.Key[(slash + 1)..]);
            }
        }

        // Whichever replica sees the quorum reached says so, because the one that took the insert may be gone.
        if (changes.Count > 0 && AwaitingQuorum() is { } awaiting && _holders.GetValueOrDefault(awaiting.Key)?.Count >= awaiting.Quorum)
        {
            _keeper.Commit(
                [new Condition(QuorumStatus, _keeper.RevisionOf(QuorumStatus))],
                [new Change(QuorumStatus, null), new Change(LastQuorumPart, awaiting.Key)],
                static _ => { });
        }
    }

    /// <summary>H3.</summary>
    private void OnPart(string key, string holder)
    {
        if (!_holders.TryGetValue(key, out SortedSet<string>? holders))
        {
            _holders.Add(key, holders = new SortedSet<string>(StringComparer.Ordinal));
        }

        holders.Add(holder);
        if (!_state.Values.ContainsKey(key) && _missing.Add(key))
        {
            Fetch(key);
        }

        CountReplicas(key);
    }

    /// <summary>H4.</summary>
    private void CountReplicas(string key)
    {
        if (_inserts.TryGetValue(key, out (Request Request, long, bool IsWritten) insert) && insert.IsWritten
            && (insert.Request.Settings[ClickHouseSystem.InsertQuorumParallel]
                ? _holders.GetValueOrDefault(key)?.Count >= QuorumOf(insert.Request)
                : _withQuorum.Contains(key)))
        {
            End(key, Clients.Answer.Done);
        }
    }

    /// <summary>H3. Asks one of those that have the part, by chance.</summary>
    private void Fetch(string key)
    {
        string[] holders = [.. _holders[key].Where(holder => holder != Me)];
        if (holders.Length > 0)
        {
            Send(replicas[int.Parse(Random.Pick(holders), CultureInfo.InvariantCulture) - 1], new FetchPart(key));
        }
    }
}
