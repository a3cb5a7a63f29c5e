using Microsoft.Extensions.Logging.Abstractions;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>A job whose leadership or application ends while it runs, or while it waits to run again.</summary>
public sealed class LeaderServiceTests : IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _deposed = new();
    private readonly Terms _terms = new();
    private readonly Job _job;

    public LeaderServiceTests()
    {
        _terms.Next.Enqueue(new Leadership(1, _deposed.Token));
        _terms.Next.Enqueue(new Leadership(2, CancellationToken.None));
        _job = new Job(_terms);
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _job.Dispose();
        _stopping.Dispose();
        _deposed.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_job_is_cancelled_and_nothing_follows_it_until_it_has_returned(bool isDeposed)
    {
        var returned = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _job.Body = returned.Task;
        Task running = _job.RunAsync(_stopping.Token);
        await (isDeposed ? _deposed : _stopping).CancelAsync();
        Assert.True(_job.Token.IsCancellationRequested);
        Assert.Equal((1, false), (_job.Term, running.IsCompleted));

        returned.SetCanceled();
        await UntilAsync(() => isDeposed ? _job.Term == 2 : running.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_job_that_has_ended_runs_again_as_soon_as_the_next_leadership_begins(bool hasFailed)
    {
        _job.Body = hasFailed ? Task.FromCanceled(new CancellationToken(canceled: true)) : Task.CompletedTask;
        _ = _job.RunAsync(_stopping.Token);
        Assert.Equal(1, _job.Term);

        await _deposed.CancelAsync();
        await UntilAsync(() => _job.Term == 2);
    }

    private sealed class Job(Terms terms) : LeaderService<Tally>(terms, NullLogger.Instance)
    {
        public Task Body { get; set; } = Task.CompletedTask;

        public long Term { get; private set; }

        public CancellationToken Token { get; private set; }

        protected override TimeSpan RestartDelay => TimeSpan.FromDays(1);

        /// <summary>Unlike the host's start, this returns only when the service waits.</summary>
        public Task RunAsync(CancellationToken stopping) => ExecuteAsync(stopping);

        protected override Task LeadAsync(long term, CancellationToken cancellationToken)
        {
            (Token, Term) = (cancellationToken, term);
            return Body;
        }
    }

    /// <summary>Hands out its leaderships at once, and then has stopped.</summary>
    private sealed class Terms : IReplica<Tally>
    {
        public Queue<Leadership> Next { get; } = new();

        public bool IsLeader => throw new NotSupportedException();

        public MemberId Leader => throw new NotSupportedException();

        public Exception? Failure => null;

        public IReplicaHost Host => throw new NotSupportedException();

        public Task<Leadership> WaitForLeadershipAsync(CancellationToken cancellationToken) =>
            Task.FromResult(Next.TryDequeue(out Leadership? next) ? next : throw new RefusedException(RefusalReason.Stopping, "no more terms"));

        public ValueTask<TAnswer> ProposeAsync<TAnswer>(CommandBuffer command, CancellationToken cancellationToken) => throw new NotSupportedException();

        public ValueTask<TResult> ReadAsync<TResult>(Func<Tally, TResult> read, CancellationToken cancellationToken) => throw new NotSupportedException();

        public TResult ReadLocal<TResult>(Func<Tally, TResult> read) => throw new NotSupportedException();
    }
}
