using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Veche.Hosting;

namespace Veche.Embedding.Tests;

/// <summary>Typed commands, leadership and watches in applications that crash.</summary>
public sealed class TypedReplicaTests
{
    [Fact]
    public async Task A_retry_at_any_member_returns_the_first_result_after_snapshots_and_restarts()
    {
        await using var cluster = new Cluster<Tally>(3) { Options = SnapshotOften };
        await cluster.StartAsync(1, 2);
        Guid id = Guid.CreateVersion7();
        Assert.Equal(5, await cluster[1].ProposeAsync(new Count(5), id));
        long total = await CountUntilCompactedAsync(cluster, 1, 2);
        await cluster.CrashAsync(1, 2);
        await cluster.StartAsync(2, 3);
        await cluster[3].ReadAsync(static tally => tally.State);
        Assert.Equal(5, await cluster[3].ProposeAsync(new Count(5), id));
        Assert.Equal(5, await cluster[2].ProposeAsync(new Count(5), id));
        Assert.Equal(total, await cluster[3].ReadAsync(static tally => tally.State));
    }

    [Fact]
    public async Task Every_call_counts_once_while_the_leader_crashes()
    {
        await using var cluster = new Cluster<Tally>(3);
        await cluster.StartAsync(1, 2, 3);
        int leader = await cluster.LeaderAsync();
        IReplica<Tally> survivor = cluster[(leader % 3) + 1];
        Task<long[]> calls = Task.WhenAll(Enumerable.Range(0, 16).Select(async _ =>
        {
            long last = 0;
            for (int i = 0; i < 50; i++)
            {
                last = await survivor.ProposeAsync(new Count(1));
            }

            return last;
        }));
        await survivor.WatchAsync(static tally => tally.State).FirstAsync(static total => total >= 100);
        await cluster.CrashAsync(leader);
        Assert.Equal(800, (await calls).Max());
        Assert.Equal(800, await survivor.ReadAsync(static tally => tally.State));
    }

    [Fact]
    public async Task A_watch_skips_the_replay_sees_what_a_snapshot_brings_and_ends_with_its_member()
    {
        await using var cluster = new Cluster<Tally>(3) { Options = SnapshotOften };
        await cluster.StartAsync(1, 2, 3);
        await cluster[3].ProposeAsync(new Count(1));
        await cluster.CrashAsync(3);
        long total = await CountUntilCompactedAsync(cluster, 1, 2);
        await cluster.StartAsync(3);
        await using IAsyncEnumerator<long> watch = cluster[3].WatchAsync(static tally => tally.State).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal(total, watch.Current);

        ValueTask<bool> next = watch.MoveNextAsync();
        await cluster[3].ProposeAsync(new Count(0));
        await cluster[1].ProposeAsync(new Count(7));
        Assert.True(await next);
        Assert.Equal(total + 7, watch.Current);
        await cluster.CrashAsync(3);
        await Assert.ThrowsAsync<RefusedException>(async () => await watch.MoveNextAsync());
    }

    [Fact]
    public async Task A_job_moves_with_the_leadership_and_starts_on_the_current_state()
    {
        var runs = Channel.CreateUnbounded<(int Id, long Total, CancellationToken Token)>();
        await using var cluster = new Cluster<Tally>(2)
        {
            Services = (id, services) => services.AddLeaderJob<Tally>(async (replica, cancellationToken) =>
            {
                runs.Writer.TryWrite((id, replica.ReadLocal(static tally => tally.State), cancellationToken));
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }),
        };
        await cluster.StartAsync(1, 2);
        await cluster[1].ProposeAsync(new Count(3));
        int first = await cluster.LeaderAsync();
        await cluster.CrashAsync(3 - first);

        // Without a majority the leader steps down.
        await ManualHosts.AdvanceUntilAsync(cluster[first].Host, () => cluster[first].LeadershipToken.IsCancellationRequested);
        while (runs.Reader.TryRead(out (int Id, long Total, CancellationToken Token) ended))
        {
            await UntilAsync(() => ended.Token.IsCancellationRequested);
        }

        await cluster.CrashAsync(first);
        runs = Channel.CreateUnbounded<(int Id, long Total, CancellationToken Token)>();
        await cluster.StartAsync(1, 2);
        (int leader, long total, CancellationToken token) = await runs.Reader.ReadAsync();
        Assert.Equal(3, total);
        Task<Leadership> waiting = cluster[3 - leader].WaitForLeadershipAsync();
        await UntilAsync(async () => waiting.IsCompleted || await TryTransferAsync(cluster[leader]));
        Leadership next = await waiting;
        await UntilAsync(() => token.IsCancellationRequested);
        await cluster.CrashAsync(3 - leader);
        Assert.True(next.Token.IsCancellationRequested);
    }

    [Fact]
    public async Task A_jobs_command_counts_only_during_its_leadership_even_when_the_member_leads_again()
    {
        var led = Channel.CreateUnbounded<(int Id, Leadership Leadership)>();
        await using var cluster = new Cluster<Tally>(2)
        {
            Services = (id, services) => services.AddLeaderJob<Tally>((_, leadership, _) => led.Writer.WriteAsync((id, leadership)).AsTask()),
        };
        await cluster.StartAsync(1, 2);
        (int first, Leadership ended) = await led.Reader.ReadAsync();
        Assert.Equal(1, await cluster[first].ProposeAsync(new Count(1), ended));
        foreach (int from in (int[])[first, 3 - first])
        {
            await UntilAsync(() => TryTransferAsync(cluster[from]));
            (int next, Leadership current) = await led.Reader.ReadAsync();
            RefusedException refusal = await Assert.ThrowsAsync<RefusedException>(async () => await cluster[first].ProposeAsync(new Count(100), ended));
            Assert.Equal(RefusalReason.NotLeader, refusal.Reason);
            Assert.Equal(1, await cluster[next].ProposeAsync(new Count(0), current));
        }
    }

    /// <summary>The member's clock stands still, so no deadline ends these waits.</summary>
    [Fact]
    public async Task Without_a_majority_every_call_ends_when_it_is_cancelled()
    {
        await using var cluster = new Cluster<Tally>(3);
        await cluster.StartAsync(1);
        using var cancel = new CancellationTokenSource();
        Task<long> kept = cluster[1].ReadAsync(static tally => tally.State).AsTask();
        Task[] calls =
        [
            cluster[1].ProposeAsync(new Count(1), cancel.Token).AsTask(),
            cluster[1].ProposeAsync(new Count(1), Guid.CreateVersion7(), cancel.Token).AsTask(),
            .. Enumerable.Range(0, 4).Select(_ => cluster[1].ReadAsync(static tally => tally.State, cancel.Token).AsTask()),
            cluster[1].WaitForLeadershipAsync(cancel.Token),
        ];
        await cancel.CancelAsync();
        await Assert.AllAsync(calls, call => Assert.ThrowsAnyAsync<OperationCanceledException>(() => call));

        await cluster.StartAsync(2);
        Assert.InRange(await kept, 0, 2);
    }

    [Fact]
    public async Task A_job_that_throws_is_logged_and_started_again()
    {
        int runs = 0;
        await using var cluster = new Cluster<Tally>(1)
        {
            Services = (_, services) => services.AddLeaderJob<Tally>(async (replica, cancellationToken) =>
                await replica.ProposeAsync(++runs == 1 ? throw new IOException("no mail server") : new Count(1), cancellationToken)),
        };
        await cluster.StartAsync(1);
        await cluster[1].WatchAsync(static tally => tally.State).FirstAsync(static total => total == 1);
        Assert.Contains(cluster.Applications.Logged, static line => line.Contains("no mail server", StringComparison.Ordinal));
    }

    private static ReplicaHostOptions SnapshotOften(ReplicaHostOptions options) => options with { SnapshotEntries = 5, TrailingEntries = 0 };

    private static async Task<bool> TryTransferAsync(IReplica<Tally> leader)
    {
        try
        {
            await leader.Host.TransferLeadershipAsync(default);
            return true;
        }
        catch (RefusedException)
        {
            return false;
        }
    }

    /// <summary>Counts until the members have dropped everything that is in their logs now.</summary>
    private static async Task<long> CountUntilCompactedAsync(Cluster<Tally> cluster, params int[] ids)
    {
        long total = await cluster[ids[0]].ProposeAsync(new Count(1));
        long lastIndex = cluster[ids[0]].Host.Status.LastIndex;
        while (ids.Any(id => cluster[id].Host.Status.FirstIndex <= lastIndex))
        {
            total = await cluster[ids[0]].ProposeAsync(new Count(1));
        }

        return total;
    }
}
