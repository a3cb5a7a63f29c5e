using Veche.Raft;
using static Veche.Log.Tests.LogHarness;
using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>The files of a repair, and the order in which they become durable.</summary>
public sealed class RepairStepTests
{
    private static readonly string Snapshot = SnapshotFormat.NameOf(new LogPosition(1, 1));
    private static readonly string[] NotePhase = ["write repair-new", "sync repair-new", "rename repair-new to repair", "sync directory"];

    private readonly RecordingDisk _disk = new();

    public RepairStepTests()
    {
        using WriteAheadLog log = Open(_disk).Log;
        log.Write(Vote(4));
        log.Sync();
        _disk.Memory.Replace(Snapshot, [1]);
    }

    [Fact]
    public void Each_step_is_durable_before_the_next()
    {
        _disk.Memory.Replace("damaged-a", [1]);
        _disk.Memory.Replace("damaged-b", [1]);
        string[] beforeNewLog =
        [
            "delete damaged-a", "delete damaged-b", "sync directory", .. NotePhase,
            $"rename {Snapshot} to damaged-{Snapshot}", $"rename {First} to damaged-{First}", "sync directory",
        ];
        Assert.Equal(beforeNewLog, _disk.ChangesOf(() => LogRepair.Begin(_disk, Options)).Take(beforeNewLog.Length));
        Assert.Equal(NotePhase, _disk.ChangesOf(() => LogRepair.StateIsEmpty(_disk)));
        Assert.Throws<InvalidOperationException>(() => LogRepair.StateIsEmpty(_disk));
        Assert.Equal(["delete repair", "sync directory"], _disk.ChangesOf(() => LogRepair.End(_disk)));
        Assert.Throws<InvalidOperationException>(() => LogRepair.StateIsEmpty(_disk));
        Assert.Empty(_disk.OpenFiles);
    }

    [Fact]
    public void A_second_attempt_discards_the_log_of_the_first()
    {
        LogRepair.Begin(_disk, Options);
        _disk.Overwrite(First, 0, [0]);
        Assert.Equal(4, LogRepair.Begin(_disk, Options));
        Assert.Equal([$"damaged-{Snapshot}", $"damaged-{First}", "repair", Copy, First], _disk.List());
    }

    [Fact]
    public void Every_log_of_an_unfinished_repair_is_kept_under_its_own_name()
    {
        for (int term = 4; term <= 6; term++)
        {
            Assert.Equal(term, LogRepair.Begin(_disk, Options));
            LogRepair.StateIsEmpty(_disk);
        }

        Assert.Equal(
            [$"damaged-before-term5-{Snapshot}", $"damaged-before-term5-{First}", $"damaged-before-term6-{First}", $"damaged-{First}", "repair", Copy, First],
            _disk.List());
        _disk.Delete(Copy);
        Assert.Throws<LogDamagedException>(() => LogRepair.Begin(_disk, Options));
    }

    [Fact]
    public void The_record_of_a_repair_is_refused_when_any_byte_is_changed_or_missing()
    {
        LogRepair.Begin(_disk, Options);
        byte[] whole = _disk.Memory.ReadAll("repair");
        Assert.Equal([.. "vecherep"u8, .. Four(1), .. Crc(Eight(1, 4, 0)), .. Eight(1, 4, 0)], whole);
        foreach (byte[] bytes in Enumerable.Range(0, whole.Length).SelectMany(at => new[] { Flipped(whole, at), whole[..at] }))
        {
            _disk.Memory.Replace("repair", bytes);
            Assert.Throws<LogDamagedException>(() => LogRepair.Read(_disk));
        }
    }
}
