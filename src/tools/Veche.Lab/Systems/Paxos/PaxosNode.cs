// Single-decree Paxos, one instance for each key.
//
// References
//   specifications/Paxos/Paxos.tla in github.com/tlaplus/Examples.
//
// State
//   Durable:  for each key the highest ballot promised (maxBal), and the last vote with its ballot (maxVal, maxVBal).
//   Volatile: the proposals under way.
//
// Invariant
//   Once a quorum has voted for a value in a ballot, every later ballot proposes that value: its phase 1 meets that quorum (P3).
//
// Steps
//   P1  A proposer picks a ballot of its own above all that it has seen, and sends 1a (Phase1a).
//   P2  An acceptor promises, durably, to vote in no lower ballot, and answers 1b with its last vote (Phase1b).
//   P3  With a quorum of promises the proposer sends 2a for the vote of the highest ballot among them. Only if there is none is it free to choose
//       (Phase2a).
//   P4  An acceptor votes, durably, unless it has promised a higher ballot, and answers 2b (Phase2b).
//   P5  A value with a quorum of votes in one ballot is chosen.
//   P6  A refused proposer waits for a random time and starts again. Without the wait, proposers can refuse one another for ever.
//   P7  An acceptor that lost its disk cannot keep its promises, so it stays out.
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Paxos;

/// <summary>Acceptor for every key, and proposer for those that its clients ask for.</summary>
internal sealed class PaxosNode(IReadOnlyList<int> servers, int number, SettingValues settings) : Node
{
    private const int Look = 0;
    private const long LookMs = 5;

    /// <summary>A proposer that has not got anywhere by then says that it does not know.</summary>
    private const long PatienceMs = 4000;

    /// <summary>Answers to a phase that are missing after that were lost.</summary>
    private const long PhaseMs = 500;

    private readonly SortedDictionary<string, Decree> _decrees = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Proposer> _proposers = new(StringComparer.Ordinal);
    private readonly Dictionary<long, Listing> _listings = [];

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        RefuseEmptyDisk("an acceptor must remember its promises and votes"); // P7
        foreach (Decree decree in kept.Cast<Decree>())
        {
            _decrees[decree.Key] = decree;
            Holds(decree.Value is null ? string.Empty : decree.Key);
        }

        Show(TraceRole.Follower, 0);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Phase1A prepare:
                OnPrepare(from, prepare);
                break;
            case Phase2A accept:
                OnAccept(from, accept);
                break;
            case Phase1B promise when _proposers.TryGetValue(promise.Key, out Proposer? proposer) && proposer.Ballot == promise.Ballot:
                OnPromise(from, promise, proposer);
                break;
            case Phase2B accepted when _proposers.TryGetValue(accepted.Key, out Proposer? proposer) && proposer.Ballot == accepted.Ballot:
                OnAccepted(from, accepted, proposer);
                break;
            case ListKeys list:
                Reply(from, new Keys(list.Id, [.. _decrees.Values.Where(static decree => decree.Value is not null).Select(static decree => decree.Key)]));
                break;
            case Keys keys when _listings.TryGetValue(keys.Id, out Listing? listing):
                OnKeys(keys, listing);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        foreach (Proposer proposer in _proposers.Values.ToArray())
        {
            if (NowNs - proposer.SinceNs > PatienceMs * Millisecond)
            {
                End(proposer, null, Clients.Answer.Unknown("no quorum"));
            }
            else if (proposer.RetryNs <= NowNs)
            {
                Propose(proposer);
            }
        }

        if (_proposers.Count > 0)
        {
            SetTimer(Look, LookMs);
        }
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request)
    {
        if (request.Kind == RequestKind.CompareAndSet)
        {
            Answer(request, Clients.Answer.Missing("a decree is written once"));
        }
        else if (request.Kind == RequestKind.ReadAll)
        {
            _listings.Add(request.Id, new Listing(request));
            foreach (int server in servers)
            {
                Reply(server, new ListKeys(request.Id));
            }
        }
        else
        {
            Decide(request.Key, request.IsWrite ? request.Value : null, (value, answer) => Answer(
                request,
                answer
                    ?? (!request.IsWrite ? Clients.Answer.Of(value)
                        : value == request.Value ? Clients.Answer.Done
                        : Clients.Answer.Missing("another value was chosen"))));
        }
    }

    private int Quorum => (servers.Count / 2) + 1;

    // Acceptor.
    /// <summary>P2.</summary>
    private void OnPrepare(int from, Phase1A prepare)
    {
        Decree decree = _decrees.GetValueOrDefault(prepare.Key) ?? new Decree(prepare.Key, 0, 0, null);
        if (prepare.Ballot <= decree.Promised)
        {
            Reply(from, new Phase1B(prepare.Key, prepare.Ballot, IsPromised: false, decree.Promised, 0, null));
            return;
        }

        decree = _decrees[prepare.Key] = decree with { Promised = prepare.Ballot };
        Write(decree, settings[PaxosSystem.SyncPromises], () =>
            Reply(from, new Phase1B(prepare.Key, prepare.Ballot, IsPromised: true, prepare.Ballot, decree.Voted, decree.Value)));
    }

    /// <summary>P4.</summary>
    private void OnAccept(int from, Phase2A accept)
    {
        Decree decree = _decrees.GetValueOrDefault(accept.Key) ?? new Decree(accept.Key, 0, 0, null);
        if (accept.Ballot < decree.Promised)
        {
            Reply(from, new Phase2B(accept.Key, accept.Ballot, IsAccepted: false, decree.Promised));
            return;
        }

        decree = _decrees[accept.Key] = new Decree(accept.Key, accept.Ballot, accept.Ballot, accept.Value);
        Holds(accept.Key);
        Sync(decree, () => Reply(from, new Phase2B(accept.Key, accept.Ballot, IsAccepted: true, accept.Ballot)));
    }

    // Proposer.
    private void Decide(string key, string? value, Action<string?, Answer?> then)
    {
        if (_proposers.TryGetValue(key, out Proposer? other))
        {
            // One proposal of this server for a key at a time; a later question waits for its end.
            other.Waiting.Enqueue(() => Decide(key, value, then));
            return;
        }

        var proposer = new Proposer { Key = key, Wanted = value, Then = then, SinceNs = NowNs };
        _proposers.Add(key, proposer);
        if (_proposers.Count == 1)
        {
            SetTimer(Look, LookMs);
        }

        Propose(proposer);
    }

    /// <summary>P1.</summary>
    private void Propose(Proposer proposer)
    {
        long highest = Math.Max(proposer.Refused, _decrees.GetValueOrDefault(proposer.Key)?.Promised ?? 0);
        proposer.Ballot = (((Math.Max(highest, proposer.Ballot) / servers.Count) + 1) * servers.Count) + number;
        proposer.RetryNs = NowNs + (PhaseMs * Millisecond);
        proposer.Proposed = null;
        proposer.Promises.Clear();
        proposer.Accepted.Clear();
        foreach (int server in servers)
        {
            Reply(server, new Phase1A(proposer.Key, proposer.Ballot));
        }
    }

    /// <summary>P3.</summary>
    private void OnPromise(int from, Phase1B promise, Proposer proposer)
    {
        if (!promise.IsPromised)
        {
            OnRefused(proposer, promise.Promised);
            return;
        }

        proposer.Promises[from] = promise;
        if (proposer.Promises.Count != Quorum || proposer.Proposed is not null)
        {
            return;
        }

        // What any of the quorum voted for by the highest ballot must be proposed again; only where nobody voted is the choice free.
        proposer.Proposed = proposer.Promises.Values.Where(static other => other.Value is not null).MaxBy(static other => other.VotedBallot)?.Value
            ?? proposer.Wanted;
        if (proposer.Proposed is not { } value)
        {
            End(proposer, null, null);
            return;
        }

        foreach (int server in servers)
        {
            Reply(server, new Phase2A(proposer.Key, proposer.Ballot, value));
        }
    }

    /// <summary>P5.</summary>
    private void OnAccepted(int from, Phase2B accepted, Proposer proposer)
    {
        if (!accepted.IsAccepted)
        {
            OnRefused(proposer, accepted.Promised);
            return;
        }

        proposer.Accepted.Add(from);
        if (proposer.Accepted.Count == Quorum)
        {
            End(proposer, proposer.Proposed, null);
        }
    }

    /// <summary>P6.</summary>
    private void OnRefused(Proposer proposer, long promised)
    {
        if (promised <= proposer.Refused)
        {
            return;
        }

        proposer.Refused = promised;
        proposer.Refusals++;
        bool isAtOnce = settings[PaxosSystem.Retry] == "at-once";
        proposer.RetryNs = NowNs + (isAtOnce ? 0 : Random.Below(settings[PaxosSystem.RetryDelay] << Math.Min(proposer.Refusals, 6)) * Millisecond);
        if (isAtOnce)
        {
            Propose(proposer);
        }
    }

    private void End(Proposer proposer, string? value, Answer? answer)
    {
        _proposers.Remove(proposer.Key);
        proposer.Then(value, answer);
        while (!_proposers.ContainsKey(proposer.Key) && proposer.Waiting.TryDequeue(out Action? next))
        {
            next();
        }

        if (_proposers.TryGetValue(proposer.Key, out Proposer? successor))
        {
            while (proposer.Waiting.TryDequeue(out Action? rest))
            {
                successor.Waiting.Enqueue(rest);
            }
        }
    }

    /// <summary>A list of everything is one decree after the other, of every key that anybody in a quorum has voted for.</summary>
    private void OnKeys(Keys keys, Listing listing)
    {
        listing.Names.UnionWith(keys.Names);
        if (++listing.Answers != Quorum)
        {
            return;
        }

        // One more than there are keys, so that an empty list is answered too.
        listing.Left = listing.Names.Count + 1;
        foreach (string key in listing.Names.ToArray())
        {
            Decide(key, null, (value, failure) =>
            {
                if (value is not null)
                {
                    listing.Found[key] = value;
                }

                listing.Failure ??= failure;
                CountDown();
            });
        }

        CountDown();

        void CountDown()
        {
            if (--listing.Left == 0)
            {
                _listings.Remove(keys.Id);
                Answer(listing.Request, listing.Failure ?? Clients.Answer.Of(listing.Found));
            }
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

    /// <summary>What an acceptor remembers of a key.</summary>
    private sealed record Decree(string Key, long Promised, long Voted, string? Value);

    /// <summary>An attempt to have a value chosen, or with null to learn whether one was.</summary>
    private sealed class Proposer
    {
        public required string Key { get; init; }

        public required string? Wanted { get; init; }

        public required Action<string?, Answer?> Then { get; init; }

        public required long SinceNs { get; init; }

        public long Ballot { get; set; }

        public long Refused { get; set; }

        public int Refusals { get; set; }

        public long RetryNs { get; set; }

        public string? Proposed { get; set; }

        public SortedDictionary<int, Phase1B> Promises { get; } = [];

        public SortedSet<int> Accepted { get; } = [];

        public Queue<Action> Waiting { get; } = new();
    }

    /// <summary>A question for everything.</summary>
    private sealed class Listing(Request request)
    {
        public Request Request { get; } = request;

        public SortedSet<string> Names { get; } = new(StringComparer.Ordinal);

        public SortedDictionary<string, string> Found { get; } = new(StringComparer.Ordinal);

        public int Answers { get; set; }

        public Answer? Failure { get; set; }

        public int Left { get; set; }
    }
}
