using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>What a member was asked, or asks itself, and has no answer to yet: commands by their sequence, reads by a number.</summary>
internal sealed class RequestTable
{
    private readonly MemberHost _host;
    private readonly Dictionary<long, Waiter> _commands = [];
    private readonly Queue<long> _inOrder = new();
    private readonly Dictionary<long, Action> _reads = [];
    private readonly List<Submission> _again = [];
    private long _lastSequence;
    private long _lastRead;

    public RequestTable(MemberHost host)
    {
        _host = host;
        IsAwaited = _commands.ContainsKey;
    }

    /// <summary>True for the sequence of a command that somebody waits for.</summary>
    public Func<long, bool> IsAwaited { get; }

    /// <summary>A process begins, whose sequences are larger than this.</summary>
    public void Begin(long epoch) => _lastSequence = epoch;

    /// <summary>A command that somebody waits for from now on.</summary>
    /// <param name="operation">Which client's; null for the member's own.</param>
    /// <param name="command">What is to be replicated.</param>
    /// <param name="then">See <see cref="Waiter"/>.</param>
    /// <returns>What the replica is to be given.</returns>
    public Submission Add(object? operation, ReadOnlyMemory<byte> command, Action<object?>? then)
    {
        long sequence = ++_lastSequence;
        ReadOnlyMemory<byte> data = CommandHeader.Wrap(_host.Id, sequence, command.Span);
        var submission = new Submission(sequence, _host.LocalNow + _host.RequestTimeoutNs, data, _host.Application.RuleFor(sequence));
        _commands.Add(sequence, new Waiter(operation, submission, then));
        _inOrder.Enqueue(sequence);
        return submission;
    }

    /// <summary>Who waits for a command; null when nobody does any longer.</summary>
    public Waiter? Find(long sequence) => _commands.GetValueOrDefault(sequence);

    /// <summary>The same, and nobody waits for it from now on.</summary>
    public Waiter? Take(long sequence) => _commands.Remove(sequence, out Waiter? waiter) ? waiter : null;

    /// <summary>A command goes in with the next turn.</summary>
    public void SubmitNext(in Submission submission) => _again.Add(submission);

    /// <summary>What is to go in now; null when there is nothing.</summary>
    public List<Submission>? TakeNext()
    {
        if (_again.Count == 0)
        {
            return null;
        }

        List<Submission> next = [.. _again];
        _again.Clear();
        return next;
    }

    /// <returns>The number that the replica answers with.</returns>
    public long AddRead(Action read)
    {
        _reads.Add(++_lastRead, read);
        return _lastRead;
    }

    /// <summary>A read that may be served now; null when nobody waits for it any longer.</summary>
    public Action? TakeRead(long number) => _reads.Remove(number, out Action? read) ? read : null;

    /// <summary>Nobody waits any longer for commands that took too long; they may still happen.</summary>
    public void DropExpired(long nowNs)
    {
        while (_inOrder.TryPeek(out long sequence))
        {
            if (Find(sequence) is { } waiter && waiter.Submission.DeadlineNs > nowNs)
            {
                break;
            }

            _inOrder.Dequeue();
            Take(sequence)?.Then?.Invoke(null);
        }
    }

    /// <summary>Nobody waits for anything any longer.</summary>
    public void Clear()
    {
        _commands.Clear();
        _inOrder.Clear();
        _reads.Clear();
        _again.Clear();
    }

    /// <summary>Somebody who waits for a command.</summary>
    /// <param name="Operation">Which client's; null for the member's own.</param>
    /// <param name="Submission">What the replica was given.</param>
    /// <param name="Then">Gets its result, a <see cref="RefusedSubmission"/>, or null when it took too long.</param>
    public sealed record Waiter(object? Operation, Submission Submission, Action<object?>? Then);
}
