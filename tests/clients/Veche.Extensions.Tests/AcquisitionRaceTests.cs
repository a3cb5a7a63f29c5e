using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Client;
using Veche.DistributedLock;

namespace Veche.Extensions.Tests;

/// <summary>Locks and elections that own their lease give it up when they fail, and not before the work has stopped.</summary>
public sealed class AcquisitionRaceTests
{
    private readonly ScriptedLocks _locks = ScriptedLocks.Create();
    private readonly Work _work = new();

    [Theory]
    [InlineData(typeof(TimeoutException))]
    [InlineData(typeof(OperationCanceledException))]
    [InlineData(typeof(IOException))]
    public async Task An_acquisition_that_fails_revokes_its_lease(Type failure)
    {
        Task acquiring = new VecheDistributedLock("a", _locks.Client).AcquireAsync().AsTask();
        ScriptedLocks.Request request = await _locks.NextAsync();
        request.Grant.SetException((Exception)Activator.CreateInstance(failure)!);

        await Assert.ThrowsAsync(failure, () => acquiring);
        Assert.True(request.Lease.IsLost);
    }

    [Fact]
    public async Task A_lock_that_is_granted_as_its_wait_is_cancelled_is_handed_to_the_caller()
    {
        using var cancel = new CancellationTokenSource();
        ValueTask<VecheDistributedLockHandle> acquiring = new VecheDistributedLock("a", _locks.Client).AcquireAsync(null, cancel.Token);
        ScriptedLocks.Request request = await _locks.NextAsync();
        await cancel.CancelAsync();
        request.Grant.SetResult(CancellationToken.None);

        VecheDistributedLockHandle handle = await acquiring;
        Assert.False(request.Lease.IsLost);
        await handle.DisposeAsync();
        Assert.True(request.Lease.IsLost);
    }

    [Fact]
    public async Task A_leader_task_is_cancelled_when_its_key_is_lost_though_its_lease_lives()
    {
        using LeaderElection election = await StartAsync();
        using var lost = new CancellationTokenSource();
        (await _locks.NextAsync()).Grant.SetResult(lost.Token);
        CancellationToken running = await _work.Runs.Reader.ReadAsync();

        await lost.CancelAsync();
        Assert.True(running.IsCancellationRequested);
        await StopAsync(election);
    }

    [Fact]
    public async Task A_leader_that_stops_keeps_its_lease_until_its_task_has_returned()
    {
        // The election runs within each call below, so it has done all that it can when that call returns.
        _locks.GrantsInline = true;
        using var election = new LeaderElection("a", new LeaderElectionOptions(), _locks.Client, _work, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        Task stopping = ExecuteAsync(election, stop.Token);
        ScriptedLocks.Request campaign = await _locks.NextAsync();
        await Task.Run(() => campaign.Grant.SetResult(CancellationToken.None));
        Assert.True(_work.Runs.Reader.TryRead(out CancellationToken running));

        await Task.Run(stop.Cancel);
        Assert.True(running.IsCancellationRequested);
        Assert.False(campaign.Lease.IsLost);
        _work.Return.SetResult();
        await stopping;
        Assert.True(campaign.Lease.IsLost);
    }

    [Fact]
    public async Task A_campaign_that_fails_revokes_its_lease_before_the_next_begins()
    {
        using LeaderElection election = await StartAsync(TimeSpan.Zero);
        ScriptedLocks.Request failed = await _locks.NextAsync();
        failed.Grant.SetException(new LeaseLostException(1));
        ScriptedLocks.Request next = await _locks.NextAsync();

        Assert.Equal((true, false), (failed.Lease.IsLost, next.Lease.IsLost));
        next.Grant.SetResult(CancellationToken.None);
        await StopAsync(election);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern Task ExecuteAsync(LeaderElection election, CancellationToken stoppingToken);

    private async Task<LeaderElection> StartAsync(TimeSpan? pause = null)
    {
        var election = new LeaderElection("a", new LeaderElectionOptions { Pause = pause ?? TimeSpan.FromDays(1) }, _locks.Client, _work, NullLogger.Instance);
        await election.StartAsync(CancellationToken.None);
        return election;
    }

    private Task StopAsync(LeaderElection election)
    {
        Task stopping = election.StopAsync(CancellationToken.None);
        _work.Return.SetResult();
        return stopping;
    }

    /// <summary>A leader task that returns on command, not when it is cancelled.</summary>
    private sealed class Work : ILeaderTask
    {
        public Channel<CancellationToken> Runs { get; } = Channel.CreateUnbounded<CancellationToken>();

        public TaskCompletionSource Return { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task LeadAsync(VecheLeadership leadership, CancellationToken cancellationToken)
        {
            Runs.Writer.TryWrite(cancellationToken);
            return Return.Task;
        }
    }
}
