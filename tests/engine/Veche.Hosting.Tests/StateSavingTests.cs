using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>The log drops only entries whose effects are durable elsewhere, and a snapshot has the members of its position.</summary>
public sealed class StateSavingTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_log_keeps_what_a_durable_state_machine_has_not_flushed(bool flushFails)
    {
        await using var cluster = new HostCluster(1) { Configure = SaveOften };
        var state = new Unflushed(flushFails);
        cluster.Start(1, state);
        await cluster.ElectAsync();

        // One save at a time: when the fourth begins, the loop has heard of three.
        while (state.Flushes < 4)
        {
            await cluster[1].ProposeAsync(Adder.Add(1));
        }

        await cluster[1].ProposeAsync(Adder.Add(1));
        await cluster.SettleAsync(1);
        Assert.InRange(cluster[1].Status.FirstIndex, 1, state.DurableIndex + 1);
    }

    [Fact]
    public async Task A_snapshot_whose_sync_fails_costs_neither_the_log_nor_the_snapshot_before_it()
    {
        using var directory = new SyncedDirectory();
        await using var cluster = new HostCluster(1, directory.PathOf("")) { Configure = SaveOften };
        cluster.Start(1);
        await cluster.ElectAsync();
        long total = 0;
        while (cluster[1].Status.FirstIndex == 1)
        {
            total = (long)(await cluster[1].ProposeAsync(Adder.Add(1)))!;
        }

        int failures = 0;
        directory.Fail(path => path.StartsWith("1/snap-", StringComparison.Ordinal) && Interlocked.Increment(ref failures) > 0);
        while (Volatile.Read(ref failures) < 3)
        {
            total = (long)(await cluster[1].ProposeAsync(Adder.Add(1)))!;
        }

        await cluster.StopAsync(1);
        cluster.Start(1);
        await cluster.ElectAsync();
        Assert.Equal(total, await cluster[1].ProposeAsync(Adder.Add(0)));
    }

    [Fact]
    public async Task A_snapshot_has_the_members_that_were_applied_or_installed_before_it()
    {
        MemoryDisk[] disks = [new(), new(), new()];
        var learner = new MemberId(4);
        await using var cluster = new HostCluster(3) { Configure = options => SaveOften(options) with { MemoryDisk = disks[options.Id.Value - 1] } };
        cluster.Start(1);
        cluster.Start(2);
        await cluster.ElectAsync();
        await cluster[1].ChangeConfigurationAsync(ConfigurationChange.Of(ConfigurationOperation.AddLearner, learner));
        await DropLogAsync(cluster[1], cluster[1]);

        // Member 3 is sent a snapshot, and later saves one of its own.
        await cluster.Start(3).ReadBarrierAsync();
        Assert.Contains(learner, cluster[3].Status.Configuration.Learners);
        await DropLogAsync(cluster[1], cluster[3]);
        long total = (long)(await cluster[1].ProposeAsync(Adder.Add(0)))!;
        await cluster.StopAsync(3);
        IReadOnlyList<SnapshotPoint> saved = SnapshotStore.Open(disks[2], new LogIdentity(42, new MemberId(3))).List();
        Assert.Contains(learner, saved[0].Configuration.Learners);

        var state = new Adder();
        await cluster.Start(3, state).ReadBarrierAsync();
        Assert.Equal(total, state.Total);
    }

    /// <summary>Writes until a member's log has dropped all that the leader's has now.</summary>
    private static async Task DropLogAsync(ReplicaHost leader, ReplicaHost member)
    {
        for (long last = leader.Status.LastIndex; member.Status.FirstIndex <= last + 1;)
        {
            await leader.ProposeAsync(Adder.Add(1));
        }
    }

    private static ReplicaHostOptions SaveOften(ReplicaHostOptions options) => options with { SnapshotEntries = 10, TrailingEntries = 2 };

    /// <summary>Its flushes never get beyond the fifth entry, as if all others had been applied beside them.</summary>
    private sealed class Unflushed(bool fails) : IStateMachine
    {
        private int _flushes;

        public int Flushes => Volatile.Read(ref _flushes);

        public LogPosition Applied { get; private set; }

        public bool IsDurable => true;

        public long DurableIndex => Flushes == 0 || fails ? 0 : 5;

        public void Apply(ApplyBatch batch) => Applied = batch.Last;

        public void Flush()
        {
            Interlocked.Increment(ref _flushes);
            if (fails)
            {
                throw new IOException("No space left on device");
            }
        }

        public IStateImage Capture() => throw new NotSupportedException();

        public void Restore(Stream image, LogPosition applied) => throw new NotSupportedException();
    }
}
