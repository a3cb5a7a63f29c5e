using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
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
    private readonly Lines _log = new();
    private readonly Job _job;

    public LeaderServiceTests()
    {
        _terms.Next.Add(new Leadership(1, _deposed.Token));
        _terms.Next.Add(new Leadership(2, CancellationToken.None));
        _job = new Job(_terms, _log);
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
        Assert.DoesNotContain(_log, static line => line.Contains("cannot start", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_job_that_keeps_the_next_one_from_starting_is_logged()
    {
        _job.Body = new TaskCompletionSource().Task;
        _ = _job.RunAsync(_stopping.Token);
        Assert.Empty(_log);

        await _deposed.CancelAsync();
        await UntilAsync(() => !_log.IsEmpty);
        Assert.Contains("cannot start in term 2 until its run of term 1 has returned", Assert.Single(_log), StringComparison.Ordinal);
    }

    private sealed class Lines : ConcurrentQueue<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Enqueue(formatter(state, exception));
    }

    private sealed class Job(Terms terms, ILogger log) : LeaderService<Tally>(terms, log)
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

    /// <summary>Hands out its first leadership that has not ended.</summary>
    private sealed class Terms : IReplica<Tally>
    {
        public List<Leadership> Next { get; } = [];

        public bool IsLeader => throw new NotSupportedException();

        public MemberId Leader => throw new NotSupportedException();

        public Exception? Failure => null;

        public IReplicaHost Host => throw new NotSupportedException();

        public Task<Leadership> WaitForLeadershipAsync(CancellationToken cancellationToken) =>
            Task.FromResult(Next.First(static next => !next.Token.IsCancellationRequested));

        public ValueTask<TAnswer> ProposeAsync<TAnswer>(CommandBuffer command, CancellationToken cancellationToken) => throw new NotSupportedException();

        public ValueTask<TResult> ReadAsync<TResult>(Func<Tally, TResult> read, CancellationToken cancellationToken) => throw new NotSupportedException();

        public TResult ReadLocal<TResult>(Func<Tally, TResult> read) => throw new NotSupportedException();
    }
}
