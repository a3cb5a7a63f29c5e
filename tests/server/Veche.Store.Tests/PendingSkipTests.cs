using Veche.Api;
using Veche.Api.Commands;
using Veche.Replica.Storage;
using Veche.Store.Directories;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>The jump of the revision after a restore or a forced start.</summary>
public sealed class PendingSkipTests : IDisposable
{
    /// <summary>A second after the epoch of revisions, which is revision 1,000,000.</summary>
    private const long NowMs = 1_735_689_601_000;

    private readonly DataFiles _data = DataFiles.OfServer(Directory.CreateTempSubdirectory("veche-skip-").FullName);

    public void Dispose() => Directory.Delete(_data.Root, recursive: true);

    [Fact]
    public void A_restored_cluster_jumps_once_however_many_members_ask()
    {
        using StoreHarness store = InMemory();
        store.Do(new Command { Put = new PutRequest { Key = B("k") } });
        store.Do(new Command { Compact = new CompactionRequest { Revision = 2 } });
        Assert.Null(PendingSkip.Read(_data));
        PendingSkip.AfterRestore(_data, revision: 2);
        foreach (long laterMs in new[] { 0, 5 })
        {
            Assert.Equal(1_000_000, ((ResponseHeader)store.Do(PendingSkip.Read(_data)!.CommandAt(NowMs + laterMs, forcedTerm: 0)!)).Revision);
        }
    }

    [Fact]
    public void A_forced_start_jumps_only_once_it_has_happened_and_also_with_a_wrong_clock()
    {
        using StoreHarness store = InMemory();
        PendingSkip.BeforeForcedStart(_data);
        PendingSkip skip = PendingSkip.Read(_data)!;
        Assert.Null(skip.CommandAt(NowMs, forcedTerm: 0));
        store.Do(skip.CommandAt(NowMs, forcedTerm: 1)!);
        store.Do(skip.CommandAt(NowMs, forcedTerm: 2)!);
        Assert.Equal(1_001_000_000, store.Store.CurrentRevision);
    }

    [Theory]
    [InlineData("")]
    [InlineData("x -1")]
    [InlineData("2 x")]
    [InlineData("2 -1 0")]
    public void A_damaged_reminder_is_refused(string text)
    {
        PendingSkip.BeforeComeback(_data, NowMs);
        Assert.Equal(new PendingSkip(1_000_000, -1), PendingSkip.Read(_data));
        File.WriteAllText(_data.PendingSkip, text);
        Assert.Throws<InvalidDataException>(() => PendingSkip.Read(_data));
    }
}
