using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Hosting.Threads;
using Veche.Pages;

namespace Veche.Embedding.Sqlite;

/// <summary>A write transaction that a caller waits for. Neither task faults, and a thread that blocks on one is woken without the pool.</summary>
internal sealed class Ticket : WriteTicket
{
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<WriteFailure?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Set while the caller awaits its answer. The caller continues on the thread that completes it.</summary>
    private TaskCompletionSource? _awaited;

    private bool _isClaimed;

    /// <summary>Withdraws a reserved ticket that no statement has claimed.</summary>
    public CancellationTokenRegistration Cancellation { get; set; }

    /// <summary>It is admitted, or has ended without that.</summary>
    public Task Answered => _answered.Task;

    public Task<WriteFailure?> Ended => _ended.Task;

    public FileView? View { get; private set; }

    /// <summary>Null until it has failed.</summary>
    public SqliteException? Error => (Ended.IsCompleted ? Ended.Result : null) switch
    {
        null => null,
        { IsUnknown: true } failure => new CommitUnknownException($"The commit may or may not take effect: {failure.Reason}. Check before you repeat it."),
        { Kind: FailureKind.Locked } => new SqliteException("SQLite Error 5: 'database is locked'.", raw.SQLITE_BUSY),
        var failure => TransactionFailedException.Because(failure),
    };

    /// <summary>Null for <see cref="Timeout.InfiniteTimeSpan"/>.</summary>
    public static long? NanosecondsOf(TimeSpan time) => time == Timeout.InfiniteTimeSpan || time == TimeSpan.MaxValue ? null : (long)time.TotalNanoseconds;

    public async ValueTask AwaitAnswerAsync(CancellationToken cancellationToken)
    {
        var awaited = new TaskCompletionSource();
        Interlocked.Exchange(ref _awaited, awaited);
        await Task.WhenAny(Answered, awaited.Task).WaitAsync(cancellationToken).ConfigureAwait(false);
        _awaited = null;
    }

    /// <summary>Continues an admitted caller on a new thread, unless it has one already.</summary>
    public void ResumeWithoutPool()
    {
        if (Interlocked.Exchange(ref _awaited, null) is { } awaited)
        {
            _ = LongWork.RunAsync(awaited.SetResult);
        }
    }

    /// <summary>True for the first caller: the statement that a reserved ticket is for, or whoever withdraws it.</summary>
    public bool TryClaim()
    {
        Cancellation.Unregister();
        return !Interlocked.Exchange(ref _isClaimed, true);
    }

    public void ThrowIfFailed()
    {
        if (Error is { } error)
        {
            throw error;
        }
    }

    public override void Admit(FileView view)
    {
        View = view;
        _answered.SetResult();
    }

    public override void End(WriteFailure? failure)
    {
        _ended.SetResult(failure);
        _answered.TrySetResult();
    }
}
