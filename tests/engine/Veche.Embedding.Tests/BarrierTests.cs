using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Veche.Hosting;

namespace Veche.Embedding.Tests;

/// <summary>Jobs, reads and watches at a member whose state is behind the cluster's, or that stops.</summary>
public sealed class BarrierTests
{
    private static byte[] One => BitConverter.GetBytes(1L);

    [Fact]
    public async Task A_leadership_begins_only_when_the_commits_of_the_last_leader_are_applied()
    {
        await using Cluster<GatedPair> cluster = GatedCluster(2, out Gate[] gates);
        using Gate gate = gates[1];
        await LeadWithUnappliedCommitAsync(cluster, gate);
        Task<Leadership> waiting = cluster[2].WaitForLeadershipAsync();
        Assert.False(waiting.IsCompleted);

        gate.Open();
        await TransferUntilAsync(cluster[1], () => waiting.IsCompleted);
        await waiting;
        Assert.Equal(1, cluster[2].ReadLocal(static pair => pair.Left));
    }

    [Fact]
    public async Task A_leadership_does_not_begin_when_the_wait_for_those_commits_times_out()
    {
        await using Cluster<GatedPair> cluster = GatedCluster(2, out Gate[] gates);
        cluster.Options = static options => options with { RequestTimeoutMs = 100 };
        using Gate gate = gates[1];
        await LeadWithUnappliedCommitAsync(cluster, gate);
        Task<Leadership> waiting = cluster[2].WaitForLeadershipAsync();

        // This read began later, so it times out no earlier. The time is too short for a quorum check.
        Task later = cluster[2].Host.ReadBarrierAsync().AsTask();
        await ManualHosts.AdvanceAsync(cluster[2].Host, TimeSpan.FromMilliseconds(400));
        await Assert.ThrowsAsync<RefusedException>(() => later);
        Task last = cluster[2].Host.ReadBarrierAsync().AsTask();
        await ManualHosts.AdvanceAsync(cluster[2].Host, TimeSpan.FromMilliseconds(400));
        await Assert.ThrowsAsync<RefusedException>(() => last);
        Assert.False(waiting.IsCompleted);

        gate.Open();
        await waiting;
        Assert.Equal(1, cluster[2].ReadLocal(static pair => pair.Left));
    }

    [Fact]
    public async Task A_leadership_that_ends_while_the_member_catches_up_is_not_handed_out()
    {
        await using Cluster<GatedPair> cluster = GatedCluster(2, out Gate[] gates);
        using Gate gate = gates[1];
        await LeadWithUnappliedCommitAsync(cluster, gate);
        long term = cluster[2].Host.Status.Term;
        Task<Leadership> waiting = cluster[2].WaitForLeadershipAsync();
        await TransferUntilAsync(cluster[2], () => cluster[1].Host.Status is { Role: Raft.Role.Leader } status && status.Term > term);

        gate.Open();
        await TransferUntilAsync(cluster[1], () => waiting.IsCompleted);
        Assert.True((await waiting).Term > term);
    }

    [Fact]
    public async Task A_member_that_has_caught_up_once_does_not_read_without_a_majority()
    {
        await using var cluster = new Cluster<Pair>(2);
        await cluster.StartAsync(1, 2);
        await cluster.LeaderAsync();
        await cluster[1].ReadAsync(static pair => pair.Left);
        await cluster.CrashAsync(2);

        Task<long> reading = cluster[1].ReadAsync(static pair => pair.Left).AsTask();
        await cluster.CrashAsync(1);
        await Assert.ThrowsAsync<RefusedException>(() => reading);
    }

    [Fact]
    public async Task A_watch_shows_nothing_before_its_member_has_caught_up()
    {
        await using var cluster = new Cluster<Pair>(2);
        await cluster.StartAsync(1);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await cluster[1].ProposeAsync<long>(One, new CancellationToken(canceled: true)));

        Task<long> first = cluster[1].WatchAsync(static pair => pair.Left).FirstAsync().AsTask();
        await cluster.CrashAsync(1);
        await Assert.ThrowsAsync<RefusedException>(() => first);
    }

    [Fact]
    public async Task A_watch_sees_a_change_that_came_while_its_consumer_was_busy()
    {
        await using var cluster = new Cluster<Pair>(1);
        await cluster.StartAsync(1);
        IAsyncEnumerator<long> watch = cluster[1].WatchAsync(static pair => pair.Left).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        await cluster[1].ProposeAsync<long>(One);

        Assert.True(watch.MoveNextAsync().AsTask().IsCompletedSuccessfully);
        Assert.Equal(1, watch.Current);
        await watch.DisposeAsync();
    }

    [Fact]
    public async Task A_member_serves_the_services_that_stop_and_ends_its_leadership_before_it_stops_itself()
    {
        await using var cluster = new Cluster<Pair>(1);
        await cluster.StartAsync(1);
        Leadership leadership = await cluster[1].WaitForLeadershipAsync();
        var service = (IHostedLifecycleService)cluster[1];
        await service.StoppingAsync(CancellationToken.None);
        await service.StopAsync(CancellationToken.None);
        Assert.Equal(1, await cluster[1].ProposeAsync<long>(One));

        Task stopping = service.StoppedAsync(CancellationToken.None);
        Assert.True(leadership.Token.IsCancellationRequested);
        await stopping;
    }

    [Fact]
    public async Task The_state_machine_is_disposed_once_and_after_its_member_has_stopped()
    {
        await using Cluster<GatedPair> cluster = GatedCluster(1, out Gate[] gates);
        await cluster.StartAsync(1);
        IReplicaHost host = cluster[1].Host;
        List<Exception?> reads = [];
        gates[0].Disposing = () => reads.Add(Record.Exception(() => host.ReadBarrierAsync().AsTask().GetAwaiter().GetResult()));
        await cluster.CrashAsync(1);

        Assert.IsType<RefusedException>(Assert.Single(reads));
    }

    private static Cluster<GatedPair> GatedCluster(int size, out Gate[] gates)
    {
        Gate[] own = gates = [.. Enumerable.Range(0, size).Select(static _ => new Gate())];
        return new Cluster<GatedPair>(size) { Services = (id, services) => services.AddSingleton(own[id - 1]) };
    }

    /// <summary>Member 2 has caught up once. Now it leads, and is blocked in applying a command that member 1 committed.</summary>
    private static async Task LeadWithUnappliedCommitAsync(Cluster<GatedPair> cluster, Gate gate)
    {
        await cluster.StartAsync(1, 2);
        await cluster.LeaderAsync();
        await cluster[2].ReadAsync(static pair => pair.Left);
        await TransferUntilAsync(cluster[2], () => cluster[1].IsLeader);
        gate.Close();
        await cluster[1].ProposeAsync<long>(One);
        await TransferUntilAsync(cluster[1], () => !cluster[2].LeadershipToken.IsCancellationRequested);
    }

    private static Task TransferUntilAsync(IReplica<GatedPair> from, Func<bool> holds) => UntilAsync(async () =>
    {
        if (!holds() && from.IsLeader)
        {
            // Refused when the leadership has just changed.
            await Task.WhenAny(from.Host.TransferLeadershipAsync(default));
        }

        return holds();
    });

    /// <summary>Disposing it opens it, so that a test that fails can stop its members.</summary>
    private sealed class Gate : IDisposable
    {
        private TaskCompletionSource? _opened;

        public Action Disposing { get; set; } = static () => { };

        public void Close() => _opened = new TaskCompletionSource();

        public void Open() => _opened?.TrySetResult();

        public void Pass() => _opened?.Task.Wait();

        public void Dispose() => Open();
    }

    private sealed class GatedPair(Gate gate) : Pair, IDisposable
    {
        public void Dispose() => gate.Disposing();

        protected override void HalfWay(long amount) => gate.Pass();
    }
}
