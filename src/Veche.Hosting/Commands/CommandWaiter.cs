using System.Threading.Tasks.Sources;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// Somebody who waits for a command to be applied. Pooled: a put in flight costs no allocation for its waiting.
/// Completed at most once, by whoever removes it from the table of waiters.
/// </summary>
internal sealed class CommandWaiter : IValueTaskSource<object?>
{
    private static readonly ObjectPool<CommandWaiter> Pool = new(static () => new CommandWaiter());

    private ManualResetValueTaskSourceCore<object?> _core;
    private ReplicaMetrics? _metrics;

    /// <summary>What its caller does next is short and waits for nothing.</summary>
    private bool _isBrief;

    private CommandWaiter()
    {
    }

    /// <summary>Payload of the entry, kept so that a command that was provably not proposed can be submitted again.</summary>
    public ReadOnlyMemory<byte> Data { get; private set; }

    public long DeadlineNs { get; private set; }

    /// <summary>Committed before the command was made.</summary>
    public long AfterIndex { get; private set; }

    /// <summary>The term of the leader that got the command, and when; null while it waits at this member. Guarded by the table of waiters.</summary>
    public (long Term, long AtNs)? Dispatch { get; set; }

    /// <summary>Which command it is.</summary>
    public CommandIdentity? Identity =>
        CommandHeader.TryRead(Data, out MemberId origin, out long sequence, out _) ? new CommandIdentity(origin, sequence, AfterIndex) : null;

    /// <summary>What it waits for, where that is not the usual; null where it is.</summary>
    public RuleProgress? Progress { get; private set; }

    /// <summary>Disposed of before the waiter is used again.</summary>
    public CancellationTokenRegistration Cancellation { get; set; }

    public ValueTask<object?> Task => new(this, _core.Version);

    public static CommandWaiter Rent(ReadOnlyMemory<byte> data, long deadlineNs, long afterIndex, RuleProgress? progress, bool isBrief, ReplicaMetrics metrics)
    {
        CommandWaiter waiter = Pool.Rent();
        waiter.Data = data;
        waiter.DeadlineNs = deadlineNs;
        waiter.AfterIndex = afterIndex;
        waiter.Dispatch = null;
        waiter.Progress = progress;
        waiter._isBrief = isBrief;
        waiter._metrics = metrics;
        metrics.AddProposed(data.Length);

        // The threads of the host must not run the rest of somebody's request.
        waiter._core.RunContinuationsAsynchronously = true;
        return waiter;
    }

    public void Complete(object? result)
    {
        _metrics?.AddProposed(-Data.Length);
        _core.SetResult(Progress is { } progress ? progress.Outcome : result);
    }

    /// <summary>The same from a thread that has nothing else to do. It runs the rest of a brief caller's request, which costs less than waking the pool.</summary>
    public void CompleteAtLeisure(object? result)
    {
        _core.RunContinuationsAsynchronously = !_isBrief;
        Complete(result);
    }

    public void Fail(Exception exception)
    {
        // One that did not reach its rule in time has been applied.
        _metrics?.ProposalsFailed(exception is RuleNotReachedException ? 0 : 1);
        _metrics?.AddProposed(-Data.Length);
        _core.SetException(exception);
    }

    public object? GetResult(short token)
    {
        try
        {
            return _core.GetResult(token);
        }
        finally
        {
            Cancellation.Dispose();
            Cancellation = default;
            _core.Reset();
            Data = default;
            Progress = null;
            Pool.Return(this);
        }
    }

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}
