using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>The volume of a member's log is full, and nothing commits without that member.</summary>
public sealed class FullLogTests
{
    /// <param name="minFreeBytes">With 0 the log finds out when it writes; otherwise the sweep does before.</param>
    [Theory]
    [InlineData(0)]
    [InlineData(128 << 20)]
    public async Task Entries_are_acknowledged_only_when_they_are_written_and_none_is_skipped(long minFreeBytes)
    {
        const int Commands = 8;
        var disk = new MemoryDisk();
        await using var cluster = new HostCluster(2)
        {
            Configure = options => options.Id.Value == 2 ? options with { MemoryDisk = disk, MinFreeDiskBytes = minFreeBytes } : options,
        };
        ReplicaHost leader = cluster.Start(1);
        ReplicaHost follower = cluster.Start(2);
        await cluster.ElectAsync();

        // Together they are larger than the segment in use and the spare one.
        disk.FreeBytes = 0;
        byte[] command = [.. Adder.Add(1), .. new byte[400 << 10]];
        Task all = Task.WhenAll(Enumerable.Range(0, Commands).Select(_ => leader.ProposeAsync(command).AsTask()));
        await UntilAsync(() => !follower.HasRoom || follower.Failure is not null);
        Assert.Null(follower.Failure);
        Assert.False(all.IsCompleted);

        disk.FreeBytes = long.MaxValue / 2;
        await all;
        await cluster.StopAsync(2);
        var again = new Adder();
        await cluster.Start(2, again).ReadBarrierAsync();
        Assert.Equal(Commands, again.Total);
    }

    [Fact]
    public async Task A_command_that_frees_space_takes_along_the_commands_that_wait_before_it()
    {
        await using HostCluster cluster = await StartAsync(full: 2);
        (ReplicaHost leader, ReplicaHost follower) = (cluster[1], cluster[2]);
        long last = leader.Status.LastIndex;
        Task<object?> waiting = leader.ProposeAsync(Adder.Add(5)).AsTask();
        await UntilAsync(() => follower.Status.LastIndex > last);
        Assert.False(waiting.IsCompleted);
        Task<object?> freeing = leader.ProposeAsync(Adder.Add(-2)).AsTask();
        Assert.Equal(3L, await freeing);
        Assert.Equal(5L, await waiting);
    }

    [Fact]
    public async Task A_full_follower_votes_although_a_command_waits_before_its_vote()
    {
        await using HostCluster cluster = await StartAsync(full: 2);
        long last = cluster[1].Status.LastIndex;
        Task<object?> waiting = cluster[1].ProposeAsync(Adder.Add(5)).AsTask();
        await UntilAsync(() => cluster[2].Status.LastIndex > last);
        Assert.False(waiting.IsCompleted);

        await cluster.StopAsync(1);
        cluster.Start(1, new Subtractor());
        cluster.Hosts.HoldsElections = true;
        await cluster[1].ReadBarrierAsync();
        Assert.Equal(3L, await cluster[1].ProposeAsync(Adder.Add(-2)));
    }

    /// <summary>A leader proposes nothing more while its last write waits, so what frees space would never reach its log.</summary>
    [Fact]
    public async Task A_full_leader_that_nobody_can_relieve_writes_what_it_has_proposed()
    {
        var disk = new MemoryDisk();
        await using var cluster = new HostCluster(1) { Configure = options => options with { MemoryDisk = disk, MinFreeDiskBytes = 128 << 20 } };
        ReplicaHost leader = cluster.Start(1, new Subtractor { AdmitsNext = true });
        await cluster.ElectAsync();
        disk.FreeBytes = 30 << 20;
        await UntilAsync(() => !leader.HasRoom);

        Assert.Equal(5L, await leader.ProposeAsync(Adder.Add(5)));
        Assert.Equal(3L, await leader.ProposeAsync(Adder.Add(-2)));
    }

    [Fact]
    public async Task A_full_leader_hands_over_when_commands_reach_it()
    {
        await using HostCluster cluster = await StartAsync(full: 1);
        Assert.Equal(5L, await cluster[2].ProposeAsync(Adder.Add(5)));
        await UntilAsync(() => cluster[2].Status.Role == Role.Leader);
    }

    /// <summary>Member 1 leads, and one member is down to its reserve.</summary>
    private static async Task<HostCluster> StartAsync(int full)
    {
        MemoryDisk[] disks = [new(), new()];
        var cluster = new HostCluster(2) { Configure = options => options with { MemoryDisk = disks[options.Id.Value - 1], MinFreeDiskBytes = 128 << 20 } };
        cluster.Start(1, new Subtractor());
        cluster.Start(2, new Subtractor());
        await cluster.ElectAsync();
        disks[full - 1].FreeBytes = 30 << 20;
        await UntilAsync(() => !cluster[full].HasRoom);
        return cluster;
    }

    private sealed class Subtractor : Adder, IStateMachine
    {
        /// <summary>Lets one command past the host's check, as if the disk had filled up just after it.</summary>
        public bool AdmitsNext { get; set; }

        public bool MayUseReserve(ReadOnlyMemory<byte> command)
        {
            (bool admits, AdmitsNext) = (AdmitsNext, false);
            return admits || BitConverter.ToInt64(command.Span) < 0;
        }
    }
}
