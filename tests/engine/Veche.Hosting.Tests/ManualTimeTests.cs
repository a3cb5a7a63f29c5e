using Veche.Raft;

namespace Veche.Hosting.Tests;

/// <summary>What must happen without a deadline to help: the clocks of these hosts stand still.</summary>
public sealed class ManualTimeTests : IAsyncDisposable
{
    private static readonly MemberId First = new(1);
    private static readonly MemberId Second = new(2);
    private static readonly MemberId Third = new(3);

    private readonly HostCluster _cluster = new(3);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Heartbeats_go_on_and_bring_a_late_member_up_to_date()
    {
        _cluster.Start(1);
        _cluster.Start(2);
        await _cluster.ElectAsync();
        await _cluster[1].ProposeAsync(Adder.Add(5));
        var late = new Adder();
        _cluster.Start(3, late);
        await _cluster[3].ReadBarrierAsync();
        Assert.Equal(5, late.Total);
    }

    [Fact]
    public async Task A_call_fails_when_its_connection_ends()
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var never = new TaskCompletionSource();
        _cluster.Start(1);
        ReplicaHost other = ReplicaHost.Start(_cluster.OptionsOf(2), new Adder(), new Handler(() => asked.TrySetResult() ? never.Task : Task.CompletedTask));
        await UntilAsync(() => _cluster[1].IsConnected(Second));
        Task call = _cluster[1].CallAsync(Second, "?"u8.ToArray()).AsTask();
        await asked.Task;
        await other.DisposeAsync();
        Assert.Equal(RefusalReason.TimedOut, (await Assert.ThrowsAsync<RefusedException>(() => call)).Reason);
    }

    [Fact]
    public async Task An_answer_waits_for_the_connection_back_to_the_caller()
    {
        bool hears = false;
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ReplicaHost caller = ReplicaHost.Start(_cluster.OptionsOf(1) with { Hears = _ => Volatile.Read(ref hears) }, new Adder());
        ReplicaHost other = ReplicaHost.Start(_cluster.OptionsOf(2), new Adder(), new Handler(() => Task.FromResult(asked.TrySetResult())));
        await UntilAsync(() => caller.IsConnected(Second));
        Task<ReadOnlyMemory<byte>> call = caller.CallAsync(Second, "?"u8.ToArray()).AsTask();
        await asked.Task;
        Assert.False(other.IsConnected(First));
        Volatile.Write(ref hears, true);
        Assert.Equal("?"u8.ToArray(), (await call).ToArray());
    }

    [Theory]
    [InlineData(2, 3)]
    [InlineData(3, 2)]
    public async Task A_leader_hands_over_to_a_member_that_is_still_connected(int stopped, int left)
    {
        Array.ForEach([1, 2, 3], number => _cluster.Start(number));
        await _cluster.ElectAsync();
        await _cluster.StopAsync(stopped);
        await UntilAsync(() => !_cluster[1].IsConnected(stopped == 2 ? Second : Third));
        await _cluster[1].HandOverAsync();
        Assert.Equal(_cluster[left].Id, _cluster[1].Status.Leader);
    }

    [Fact]
    public async Task Commands_and_reads_do_not_hold_up_an_owner_that_stops()
    {
        ReplicaHost alone = _cluster.Start(1);
        Task before = alone.ProposeAsync(Adder.Add(1)).AsTask();
        alone.EndWaits();
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => before);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => alone.ProposeAsync(Adder.Add(1)).AsTask());
        Assert.Equal(RefusalReason.Stopping, (await Assert.ThrowsAsync<RefusedException>(() => alone.ReadBarrierAsync().AsTask())).Reason);
    }

    /// <summary>Answers with the question.</summary>
    private sealed class Handler(Func<Task> before) : ICallHandler
    {
        public async ValueTask<ReadOnlyMemory<byte>> HandleAsync(MemberId from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
        {
            await before();
            return request;
        }
    }
}
