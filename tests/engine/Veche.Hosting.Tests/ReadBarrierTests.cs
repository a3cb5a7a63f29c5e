using System.Collections.Concurrent;

namespace Veche.Hosting.Tests;

/// <summary>A read sees every write that was acknowledged before it arrived, whatever other reads are under way.</summary>
public sealed class ReadBarrierTests : IAsyncLifetime
{
    private static readonly ReadBarrier AnyLag = new(MaxEntriesBehind: 1000);

    private readonly HostCluster _cluster = new(3);
    private readonly Adder _state = new();

    /// <summary>The follower applies the command with such an amount only when the test lets it.</summary>
    private readonly ConcurrentDictionary<long, (TaskCompletionSource Reached, TaskCompletionSource Allowed)> _gates = [];

    private ReplicaHost Leader => _cluster[1];

    private ReplicaHost Follower => _cluster[2];

    public async ValueTask InitializeAsync()
    {
        _state.Applying = amount =>
        {
            _gates[amount].Reached.SetResult();
            _gates[amount].Allowed.Task.Wait();
        };
        _cluster.Start(1);
        _cluster.Start(2, _state);
        await _cluster.ElectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (long amount in _gates.Keys)
        {
            Allow(amount);
        }

        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    public async Task A_read_does_not_share_a_confirmation_that_began_before_it_arrived(int earlier, bool allowLease)
    {
        long first = await WriteAsync(1);
        await _gates[1].Reached.Task;
        List<Task<long>> early = [];
        for (int i = 0; i < earlier; i++)
        {
            early.Add(Follower.ReadBarrierAsync(new ReadBarrier(allowLease)).AsTask());
            await ConfirmationsArriveAsync();
        }

        long second = await WriteAsync(10);
        Task<long> late = Follower.ReadBarrierAsync(new ReadBarrier(allowLease)).AsTask();
        await ConfirmationsArriveAsync();
        Allow(1);
        Assert.Equal(first, await early[0]);
        await ConfirmationsArriveAsync();
        Allow(10);
        Assert.Equal(second, await late);
        Assert.Equal(11, _state.Total);
    }

    [Fact]
    public async Task A_read_waits_until_the_state_machine_has_finished_applying()
    {
        long index = await WriteAsync(1);
        await _gates[1].Reached.Task;
        ValueTask<long> read = Follower.ReadBarrierAsync();
        await ConfirmationsArriveAsync();
        Assert.False(read.IsCompleted);
        Allow(1);
        Assert.Equal(index, await read);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_read_does_not_lag_as_much_as_those_that_gather_with_it(long allowed)
    {
        // Two confirmations wait for the first write, so the reads behind them gather.
        var barrier = new ReadBarrier(MaxEntriesBehind: 1);
        await WriteAsync(1);
        await _gates[1].Reached.Task;
        await WriteAsync(2);
        List<Task<long>> others = [];
        for (int i = 0; i < 2; i++)
        {
            others.Add(Follower.ReadBarrierAsync(barrier).AsTask());
            await ConfirmationsArriveAsync(byLease: true);
        }

        await WriteAsync(3);
        long last = await WriteAsync(4);
        others.Add(Follower.ReadBarrierAsync(AnyLag).AsTask());
        Task<long> strict = Follower.ReadBarrierAsync(new ReadBarrier(MaxEntriesBehind: allowed)).AsTask();
        Task<long> lax = Follower.ReadBarrierAsync(AnyLag).AsTask();
        Allow(1);
        await Task.WhenAll(others[..2]);
        await ConfirmationsArriveAsync(byLease: true);
        foreach (long amount in _gates.Keys)
        {
            Allow(amount);
        }

        Assert.InRange(await strict, last - allowed, long.MaxValue);
        await Task.WhenAll([.. others, lax]);
    }

    [Fact]
    public async Task A_read_that_no_quorum_confirms_is_refused_at_its_deadline()
    {
        await using var cluster = new HostCluster(3);
        cluster.Start(1);
        Task[] reads = [.. Enumerable.Range(0, 5).Select(i => cluster[1].ReadBarrierAsync(new ReadBarrier(i % 2 == 0, i / 2)).AsTask())];
        await ManualHosts.AdvanceUntilAsync(cluster[1], () => reads.All(static read => read.IsCompleted));
        foreach (Task read in reads)
        {
            Assert.Equal(RefusalReason.NoLeader, (await Assert.ThrowsAsync<RefusedException>(() => read)).Reason);
        }
    }

    [Fact]
    public async Task A_command_that_expires_before_a_known_leader_takes_it_does_not_say_no_leader()
    {
        // Member 3 does not run, so the transfer never ends, and commands wait behind it.
        Task transfer = Leader.TransferLeadershipAsync(new Raft.MemberId(3));
        await Leader.TakeTurnAsync();
        Task command = Leader.ProposeAsync(Adder.Add(1), new ProposalTerms { TimeoutMs = 1 }).AsTask();
        await ManualHosts.AdvanceAsync(Leader, TimeSpan.FromMilliseconds(1));
        Assert.Equal(RefusalReason.TimedOut, (await Assert.ThrowsAsync<RefusedException>(() => command)).Reason);
        Assert.False(transfer.IsCompleted);
    }

    [Fact]
    public async Task A_leader_without_followers_serves_no_read_even_as_it_stops()
    {
        await _cluster.StopAsync(2);
        Task[] reads = [.. Enumerable.Range(0, 5).Select(_ => Leader.ReadBarrierAsync().AsTask())];
        await _cluster.SettleAsync(1);
        await _cluster.StopAsync(1);
        foreach (Task read in reads)
        {
            Assert.Equal(RefusalReason.Stopping, (await Assert.ThrowsAsync<RefusedException>(() => read)).Reason);
        }
    }

    private void Allow(long amount) => _gates[amount].Allowed.TrySetResult();

    /// <summary>Returns the index of the write.</summary>
    private async Task<long> WriteAsync(long amount)
    {
        _gates[amount] = (new(TaskCreationOptions.RunContinuationsAsynchronously), new());
        return (await Leader.ProposeAsync(Adder.Add(amount), new ProposalTerms())).Index;
    }

    /// <summary>The leader answers in order, and these reads need nothing applied. The second covers a question that the follower has had to repeat.</summary>
    /// <param name="byLease">Keeps them out of the group of lagging reads.</param>
    private async Task ConfirmationsArriveAsync(bool byLease = false)
    {
        await _cluster.SettleAsync(2);
        await Follower.ReadBarrierAsync(AnyLag with { AllowLease = byLease });
        await Follower.ReadBarrierAsync(AnyLag with { AllowLease = byLease });
    }
}
