using Microsoft.Extensions.Time.Testing;
using Veche.Log;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Replica.Integrity;

namespace Veche.Hosting.Tests;

/// <summary>A member that learns that its state is wrong. No other member runs.</summary>
public sealed class StateAgreementTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_state_that_differs_serves_nothing_also_after_a_power_loss_and_one_that_is_only_behind_is_not_marked(bool differs)
    {
        var disk = new MemoryDisk(canCrash: true);
        await using var cluster = new HostCluster(3) { Configure = options => options with { MemoryDisk = disk, LogSegmentBytes = 8 << 10 } };
        for (int start = 0; start < 2; start++)
        {
            var state = new SharedStateMachine<Adder>(new Adder());
            ReplicaHost host = cluster.Start(1, state);
            Action<string> learn = differs ? host.Repair : reason => host.Distrust(reason);
            (start == 0 ? learn : null)?.Invoke("a test");
            await cluster.SettleAsync(1);
            Assert.Equal((differs, differs || start == 0), (host.Agreement.Differs is not null, host.Status.Trust == StateTrust.Reseeding));
            Assert.Equal(differs || start == 0 ? -1 : 0, host.View(Expulsion.None).AppliedIndex);
            Action[] uses =
                [() => state.Read(static adder => adder.Total), () => host.ReadBarrierAsync().AsTask(), () => host.ProposeAsync(Adder.Add(1)).AsTask()];
            Assert.All(uses, use => Assert.Equal(differs, Record.Exception(use) is RefusedException { Reason: RefusalReason.StateDiffers }));
            Assert.Equal(differs ? start + 1 : 0, cluster.Log.Warnings.Count(static line => line.Contains("differs from", StringComparison.Ordinal)));
            disk = disk.Crash(static () => false);
            await cluster.StopAsync(1);
        }
    }

    [Fact]
    public async Task A_member_that_cannot_mark_its_state_as_different_stops()
    {
        await using var parts = new HostParts();
        await using var cluster = new HostCluster(3);
        parts.Disk.SyncFailure = "no sync";
        new StateAgreement(cluster.Start(1), parts.State, parts.Storage, parts.Log, parts.Life).Enter("a test", RepairCause.Found);
        Assert.Equal("no sync", parts.Life.Failure?.Message);
    }

    [Theory]
    [InlineData(3, 10, true)]
    [InlineData(3, 0, false)]
    [InlineData(1, 10, false)]
    public async Task A_first_check_is_pending_only_where_there_will_be_one(int size, int intervalSeconds, bool isPending)
    {
        await using var cluster = new HostCluster(size) { Configure = options => options with { StateCheckInterval = TimeSpan.FromSeconds(intervalSeconds) } };
        Assert.Equal(new AgreementStatus { IsPending = isPending }, cluster.Start(1).Agreement);
    }

    [Theory]
    [InlineData(1, 10, StateComparison.AnyOrder, true)]
    [InlineData(2, 10, StateComparison.AnyOrder, false)]
    [InlineData(1, 0, StateComparison.AnyOrder, false)]
    [InlineData(1, 10, StateComparison.ResultsOnly, false)]
    public async Task A_single_member_records_its_state_once_in_an_interval_if_it_has_changed(int size, int seconds, StateComparison comparison, bool records)
    {
        await using var parts = new HostParts();
        await using var cluster = new HostCluster(size)
        {
            Configure = options =>
                options with { StateCheckInterval = TimeSpan.FromSeconds(seconds), StateComparison = comparison, ElectionTimeoutMs = 600_000 },
        };
        Enumerable.Range(1, size).ToList().ForEach(number => cluster.Start(number));
        await cluster.ElectAsync();
        var code = new GuardedTally();
        using var storage = OpenedStorage.Open(HostParts.Defaults with { MemoryDisk = new MemoryDisk() }, code, parts.Log);
        var agreement = new StateAgreement(cluster[1], code, storage.Member, parts.Log, parts.Life);
        bool IsDueAfter(int ms)
        {
            ((FakeTimeProvider)cluster[1].Options.TimeProvider).Advance(TimeSpan.FromMilliseconds(ms));
            return agreement.IsRecordDue;
        }

        code.Run(GuardedTally.EntryAt(1));
        for (int index = 2; index <= 3; index++)
        {
            await cluster[1].ProposeAsync(Adder.Add(1));
            code.Run(GuardedTally.EntryAt(index));
            Assert.Equal((false, records), (IsDueAfter(9999), IsDueAfter(1)));
            agreement.Record();
            await agreement.EndAsync(isClean: false);
        }

        Assert.False(IsDueAfter(10_000));
    }
}
