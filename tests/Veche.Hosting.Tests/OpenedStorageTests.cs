using Veche.Log;
using Veche.Raft;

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
}
