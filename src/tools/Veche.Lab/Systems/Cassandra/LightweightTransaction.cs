using Veche.Lab.Clients;

namespace Veche.Lab.Systems.Cassandra;

/// <summary>
/// A write that depends on what is there, or a read at SERIAL: Paxos for one partition. Prepare, look at what is there, propose, commit. One that changes
/// nothing proposes nothing in particular, so that what an earlier one left half done cannot come after it.
/// </summary>
/// <param name="id">Of the transaction, among those of its coordinator.</param>
/// <param name="newBallot">A ballot by the coordinator's clock that is above another; no other coordinator has the same.</param>
/// <param name="settles">False leaves out the empty proposal: how it was until 3.0.24.</param>
/// <param name="request">What the client wants.</param>
/// <param name="replicas">Their addresses.</param>
/// <param name="send">Sends to one of them.</param>
/// <param name="commit">Makes a cell visible, and goes on when a quorum has it.</param>
/// <param name="end">Answers the client, once.</param>
internal sealed class LightweightTransaction(
    long id,
    Func<long, long> newBallot,
    bool settles,
    Request request,
    IReadOnlyList<int> replicas,
    Action<int, Message> send,
    Action<Cell, Action> commit,
    Action<Answer> end)
{
    private readonly SortedDictionary<int, PaxosPromise> _promises = [];
    private readonly SortedSet<int> _accepted = [];
    private long _ballot;
    private long _refusedFor;

    /// <summary>What is done when a quorum has accepted the proposal; null before there is one.</summary>
    private Action? _then;

    private bool _isOwn;

    /// <summary>Another came between: the coordinator begins again after a moment.</summary>
    public bool MustBeginAgain { get; private set; }

    private int Quorum => (replicas.Count / 2) + 1;

    /// <summary>C7: prepare.</summary>
    public void Begin()
    {
        (MustBeginAgain, _then) = (false, null);
        _promises.Clear();
        _accepted.Clear();
        _ballot = newBallot(_refusedFor);
        SendAll(new PaxosPrepare(id, request.Key, _ballot));
    }

    /// <summary>C7: finish what an earlier transaction left, or check the condition and propose.</summary>
    public void OnPromise(int from, PaxosPromise promise)
    {
        if (promise.Ballot != _ballot || _then is not null || MustBeginAgain)
        {
            return;
        }

        if (!promise.IsGranted)
        {
            (MustBeginAgain, _refusedFor) = (true, promise.Promised);
            return;
        }

        _promises[from] = promise;
        if (_promises.Count < Quorum)
        {
            return;
        }

        Cell? now = _promises.Values.Select(static other => other.Now).Aggregate(Cell.Newer);
        Cell? last = _promises.Values.MaxBy(static other => other.AcceptedBallot)!.Accepted;
        if (last is { } unfinished && Cell.Newer(now, unfinished) == unfinished && now != unfinished)
        {
            // An earlier transaction got that far and was not committed: it is finished first.
            Propose(unfinished, () => commit(unfinished, Begin));
        }
        else if (request.Kind == RequestKind.Read)
        {
            Settle(Answer.Of(now?.Value));
        }
        else if (request.Kind == RequestKind.CompareAndSet && now?.Value != request.Expected)
        {
            Settle(Answer.Differs);
        }
        else
        {
            var cell = new Cell(request.Key, request.Value, _ballot / CassandraNode.BallotsOfMicrosecond);
            _isOwn = true;
            Propose(cell, () => commit(cell, () => end(Answer.Done)));
        }
    }

    /// <summary>C7: a quorum has accepted, so commit.</summary>
    public void OnAccepted(int from, PaxosAccepted accepted)
    {
        if (accepted.Ballot != _ballot || _then is not { } then || MustBeginAgain)
        {
            return;
        }

        if (!accepted.IsGranted)
        {
            if (_isOwn)
            {
                // Some replica may have accepted it, and a later transaction may finish it.
                end(Answer.Unknown("a later transaction came between"));
            }

            (MustBeginAgain, _refusedFor) = (true, Math.Max(_refusedFor, accepted.Promised));
            return;
        }

        _accepted.Add(from);
        if (_accepted.Count == Quorum)
        {
            then();
        }
    }

    private void Settle(Answer answer)
    {
        if (settles)
        {
            Propose(null, () => end(answer));
        }
        else
        {
            end(answer);
        }
    }

    private void Propose(Cell? cell, Action then)
    {
        _then = then;
        SendAll(new PaxosPropose(id, request.Key, _ballot, cell));
    }

    private void SendAll(Message message)
    {
        foreach (int replica in replicas)
        {
            send(replica, message);
        }
    }
}
