using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;

namespace Veche.Replica.Tests;

/// <summary>A request to force a new cluster is carried out once.</summary>
public sealed class ForcedClusterTests
{
    private static readonly MemberId Self = new(1);
    private static readonly Configuration Grown = Configuration.Of([Self, new MemberId(4), new MemberId(5)]);
    private static readonly LogOptions Options = new()
    {
        Identity = new LogIdentity(42, Self),
        SegmentBytes = 64 << 10,
        InitialBase = new SnapshotPoint(LogPosition.Zero, Configuration.Of([Self, new MemberId(2), new MemberId(3)])),
    };

    private readonly MemoryDisk _disk = new();

    [Fact]
    public void A_log_without_entries_is_forced_too()
    {
        Assert.Equal(ForceOutcome.NotAsked, Start(force: false).Outcome);
        Assert.Equal((ForceOutcome.Forced, Configuration.Of([Self])), Start(force: true));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_request_that_was_left_in_place_keeps_the_members_that_were_added(bool isCompacted)
    {
        Start(force: true);
        Grow(isCompacted);
        Assert.Equal((ForceOutcome.AlreadyForced, Grown), Start(force: true));
        Assert.Equal((ForceOutcome.AlreadyForced, Grown), Start(force: true));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_start_without_the_request_it_counts_again_and_once(bool isCompacted)
    {
        for (int disaster = 0; disaster < 3; disaster++)
        {
            Assert.Equal((ForceOutcome.Forced, Configuration.Of([Self])), Start(force: true));
            Grow(isCompacted);
            Assert.Equal((ForceOutcome.AlreadyForced, Grown), Start(force: true));
            Assert.Equal((ForceOutcome.NotAsked, Grown), Start(force: false));
        }
    }

    /// <summary>As after a crash right behind the entry, or in a directory of a version that kept no record.</summary>
    [Fact]
    public void The_entry_alone_shows_that_the_cluster_was_forced()
    {
        Start(force: true);
        _disk.Delete(Assert.Single(_disk.List(), static name => name.StartsWith("force", StringComparison.Ordinal)));
        Grow(isCompacted: false);
        Assert.Equal((ForceOutcome.AlreadyForced, Grown), Start(force: true));
        Grow(isCompacted: true);
        Assert.Equal((ForceOutcome.AlreadyForced, Grown), Start(force: true));
    }

    [Fact]
    public void A_cluster_that_once_shrank_to_one_member_can_be_forced()
    {
        Append(Configuration.Of([Self]), isCompacted: false);
        Grow(isCompacted: false);
        Assert.Equal(ForceOutcome.Forced, Start(force: true).Outcome);
    }

    private (ForceOutcome Outcome, Configuration Configuration) Start(bool force)
    {
        LogRecovery recovery = WriteAheadLog.Open(_disk, Options);
        ForceOutcome outcome = ForcedCluster.Apply(_disk, Options, ref recovery, force, default);
        recovery.Log.Dispose();
        return (outcome, recovery.Start.Entries.LastOrDefault(static entry => entry.Configuration is not null).Configuration ?? recovery.Start.Base.Configuration);
    }

    private void Grow(bool isCompacted) => Append(Grown, isCompacted);

    /// <summary>As an elected leader does: an entry of its term, then the configuration.</summary>
    private void Append(Configuration configuration, bool isCompacted)
    {
        using WriteAheadLog log = WriteAheadLog.Open(_disk, Options).Log;
        (long index, long term) = (log.Last.Index, log.Last.Term + 1);
        log.Write(new LogWrite
        {
            WriteId = 1,
            HardState = new HardState(term, Self),
            Entries =
            [
                new Entry(index + 1, term, EntryKind.Command, default),
                new Entry(index + 2, term, EntryKind.Configuration, ConfigurationEntry.Encode(configuration)),
            ],
        });
        log.Sync();
        if (isCompacted)
        {
            log.Compact(log.Last, configuration);
            log.Sync();
        }
    }
}
