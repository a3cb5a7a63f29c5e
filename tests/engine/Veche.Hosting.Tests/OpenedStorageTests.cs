using Veche.Log;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Tests;

public sealed class OpenedStorageTests
{
    [Fact]
    public void A_start_names_a_damaged_lineage_and_not_a_missing_one()
    {
        var lines = new RecordedLog();
        ReplicaHostOptions options = ReplayGuardTests.Options with { MemoryDisk = new MemoryDisk() };
        OpenedStorage Open() => OpenedStorage.Open(options, new Adder(), new HostLog(lines, options.Id));
        using (OpenedStorage first = Open())
        {
            first.Member.Log.Write(new LogWrite { WriteId = 1, HardState = new HardState(1, MemberId.None), Entries = [GuardedTally.EntryAt(1)] });
            first.Member.Log.Sync();
        }

        Open().Dispose();
        Assert.Empty(lines.Warnings);
        options.MemoryDisk.Replace("lineage", [1, 2, 3]);
        Open().Dispose();
        Assert.Contains("lineage is damaged", Assert.Single(lines.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_forced_member_refuses_the_old_members_before_its_first_election()
    {
        ReplicaHostOptions options = ReplayGuardTests.Options with { MemoryDisk = new MemoryDisk() };
        var old = new MemberId(options.Id.Value + 1);
        OpenedStorage Open(bool force) => OpenedStorage.Open(options with { ForceNewCluster = force }, new Adder(), new HostLog(new RecordedLog(), options.Id));
        using (OpenedStorage first = Open(force: false))
        {
            first.Member.Log.Write(new LogWrite { WriteId = 1, HardState = new HardState(1, MemberId.None), Entries = [GuardedTally.EntryAt(1)] });
            first.Member.Log.Sync();
            first.Roster.Follow(Configuration.Of([options.Id, old]), isCommitted: true);
            first.Roster.Follow(Configuration.Of([options.Id]), isCommitted: false);
            Assert.Equal(HandshakeStatus.Welcome, first.Roster.Admit(old, 7));
        }

        using OpenedStorage forced = Open(force: true);
        forced.Roster.Follow(Configuration.Of([options.Id]), isCommitted: false);
        Assert.Equal(HandshakeStatus.Removed, forced.Roster.Admit(old, 7));
    }
}
