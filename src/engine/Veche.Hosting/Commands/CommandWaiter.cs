using System.Threading.Tasks.Sources;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// The caller of a command. Pooled: a put in flight costs no allocation for its waiting.
/// Completed at most once, by the thread that takes it from the <see cref="CommandTable"/>.
/// </summary>
internal sealed class CommandWaiter : PendingCommand, IValueTaskSource<object?>
{
    private static readonly ObjectPool<CommandWaiter> Pool = new(static () => new CommandWaiter());

    private ManualResetValueTaskSourceCore<object?> _core;
    private ReplicaMetrics? _metrics;
    private bool _hasTerms;

    /// <summary>What its caller does next is short and waits for nothing.</summary>
    private bool _isBrief;

    private CommandWaiter()
    {
    }

    /// <summary>Committed before the command was made.</summary>
    public long AfterIndex { get; private set; }

    /// <summary>Which command it is.</summary>
    public CommandIdentity? Identity =>
        CommandHeader.TryRead(Data, out MemberId origin, out long sequence, out _) ? new CommandIdentity(origin, sequence, AfterIndex) : null;

    public ProposalOutcome Outcome => new(Applied is not null, IsAcknowledged, Applied?.Result) { Index = Applied?.Index ?? 0, IsCopied = Applied?.IsCopied == true };

    /// <summary>With <see cref="ProposalTerms.TracksSettlement"/>: gets the answer, while <see cref="Task"/> waits until the command is applied.</summary>
    public TaskCompletionSource<ProposalOutcome>? Early { get; set; }

    /// <summary>Disposed of before the waiter is used again.</summary>
    public CancellationTokenRegistration Cancellation { get; set; }

    /// <summary>A token is cancelled at once, and its callbacks may wait for the thread pool.</summary>
    public override bool IsCallerGone => IsCancelled || (!IsAnsweredEarly && Cancellation.Token.IsCancellationRequested);

    public ValueTask<object?> Task => new(this, _core.Version);

    private ReadOnlyMemory<byte> Data => Submission.Data;

    /// <summary>With terms, its result is a <see cref="ProposalOutcome"/>.</summary>
    public static CommandWaiter Rent(in Submission submission, long afterIndex, ProposalTerms? terms, bool isBrief, ReplicaMetrics metrics)
    {
        CommandWaiter waiter = Pool.Rent();
        waiter.Reset(
            submission with { Rule = terms?.Rule, OnlyInTerm = terms?.OnlyInTerm },
            terms is not { AwaitsResult: false } ? AnswerTime.Applied : terms.TracksSettlement ? AnswerTime.EarlyAndTracked : AnswerTime.Early);
        waiter.AfterIndex = afterIndex;
        waiter._hasTerms = terms is not null;
        waiter._isBrief = isBrief;
        waiter._metrics = metrics;
        metrics.AddProposed(submission.Data.Length);

        // The threads of the host must not run the rest of a caller's request.
        waiter._core.RunContinuationsAsynchronously = true;
        return waiter;
    }

    public override void AnswerEarly() => Early?.TrySetResult(Outcome);

    public void Complete(object? result)
    {
        _metrics?.AddProposed(-Data.Length);
        _core.SetResult(_hasTerms ? Outcome : result);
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
        (Applied?.Result as IHeldResult)?.Dispose();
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
            Reset(default, default);
            Early = null;
            Pool.Return(this);
        }
    }

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}
