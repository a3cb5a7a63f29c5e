using System.Text;
using Veche.Replica.Storage;
using Veche.Simulation.Disks;

namespace Veche.Simulation.Tests;

/// <summary>A member whose log is in its data directory is given a <c>--wal-dir</c>.</summary>
public sealed class LogMoveTests
{
    private static readonly string[] Log = ["lineage", "term-and-vote", "wal-1", "wal-2"];

    private readonly VirtualDisk _disk = new();

    public LogMoveTests() => Create(_disk.Files, "data");

    private IFileSystem Files => _disk.Files;

    [Fact]
    public void The_log_is_whole_in_one_place_wherever_the_power_is_cut_and_the_old_place_is_refused_afterwards()
    {
        int cuts = 0;
        for (ulong seed = 1; seed <= 200; seed++)
        {
            var (random, disk) = (new SimulationRandom(seed), new VirtualDisk());
            IFileSystem files = disk.Files;
            Create(files, "data");
            var data = new DataFiles(files, "data", "wal");
            for (Exception? cut = new CrashException(); cut is not null; cuts++)
            {
                disk.OperationsUntilCrash = random.Below(90);
                cut = Record.Exception(() => Start(data));
                disk.Crash(new CrashPlan(), random);
                Assert.True(cut is null or CrashException, $"seed {seed}: {cut}");
                bool startsWithoutFlag = Record.Exception(new DataFiles(files, "data").RequireLog) is null;
                Assert.True(!startsWithoutFlag || (cut is not null && IsWhole(files, "data/member/log") && !files.Exists("wal/wal-1")), $"seed {seed}");
            }

            Assert.True(data.Log == "wal" && IsWhole(files, "wal"), $"seed {seed}");
            Assert.Equal(["data-location", .. Log], disk.Files.At("wal").Names);
            Assert.DoesNotContain(Log, name => files.Exists($"data/member/log/{name}"));
        }

        Assert.InRange(cuts, 300, 2000);
    }

    /// <summary>The second start sees what the killed one has not synced, and the power cut may undo it.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void The_log_is_whole_after_a_kill_and_then_a_power_cut()
    {
        for (int kill = 0; kill < 90; kill++)
        {
            for (int cut = 0; cut < 30; cut++)
            {
                var disk = new VirtualDisk();
                Create(disk.Files, "data");
                var data = new DataFiles(disk.Files, "data", "wal");
                foreach (int operations in new[] { kill, cut })
                {
                    disk.OperationsUntilCrash = operations;
                    Assert.True(Record.Exception(() => Start(data)) is null or CrashException);
                    disk.ProcessEnded();
                }

                disk.Crash(new CrashPlan(), new SimulationRandom((ulong)((kill * 30) + cut)));
                Start(data);
                Assert.True(data.Log == "wal" && IsWhole(disk.Files, "wal"), $"killed after {kill} operations, cut after {cut}");
            }
        }
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void The_log_stays_until_its_copy_leaves_a_mebibyte(int moreBytes, bool moves)
    {
        _disk.FreeBytes = Files.UsedBytes("data/member/log") + (1 << 20) + moreBytes;
        var data = new DataFiles(Files, "data", "wal");
        Start(data);
        Assert.Equal(moves ? "wal" : "data/member/log", data.Log);
        Assert.True(IsWhole(Files, data.Log));
    }

    [Fact]
    public void A_copy_that_was_never_recorded_is_not_taken_for_the_log()
    {
        Files.CreateDirectory("wal/moved-log");
        Files.Write("wal/moved-log/wal-1", [.. "older"u8]);
        Files.CreateDirectory("wal/wal-of-something-else");
        Start(new DataFiles(Files, "data", "wal"));
        Assert.True(IsWhole(Files, "wal"));
    }

    [Fact]
    public void A_copy_of_the_data_directory_gets_the_log_only_when_the_original_has_another()
    {
        Start(new DataFiles(Files, "data", "wal"));
        Files.CreateDirectory("copy/member");
        Array.ForEach(["identity.json", "log-location"], name => Files.CopyFile($"data/member/{name}", $"copy/member/{name}"));
        Files.Write("wal/data-location", [.. "data"u8]);
        var copy = new DataFiles(Files, "copy", "wal");
        Assert.Contains("belongs to the data directory", Assert.Throws<IOException>(copy.RequireLog).Message, StringComparison.Ordinal);
        Files.Write("data/member/log-location", [.. "elsewhere"u8]);
        Assert.Null(Record.Exception(copy.RequireLog));
    }

    [Fact]
    public void The_rest_of_an_interrupted_copy_is_not_mixed_into_the_log()
    {
        Files.CreateDirectory($"wal/moved-log{DataFiles.ScratchSuffix}");
        Files.Write($"wal/moved-log{DataFiles.ScratchSuffix}/wal-0", [.. "compacted since"u8]);
        Start(new DataFiles(Files, "data", "wal"));
        Assert.Equal(["data-location", .. Log], _disk.Files.At("wal").Names);
    }

    [Fact]
    public void A_new_member_gets_a_log_directory_whose_owner_has_left_no_log()
    {
        Start(new DataFiles(Files, "first", "wal"));
        Assert.Equal(Path.GetFullPath("first"), Files.ReadText("wal/data-location"));
        Start(new DataFiles(Files, "second", "wal"));
        Assert.Equal(Path.GetFullPath("second"), Files.ReadText("wal/data-location"));
    }

    [Fact]
    public void An_empty_data_directory_never_gets_the_log_of_another()
    {
        Start(new DataFiles(Files, "data", "wal"));
        Files.Write("wal/data-location", [.. "a volume that is not mounted"u8]);
        Assert.Contains("belongs to", Assert.Throws<IOException>(new DataFiles(Files, "empty", "wal").RequireLog).Message, StringComparison.Ordinal);
    }

    private static void Create(IFileSystem files, string root)
    {
        files.CreateDirectory($"{root}/member/log");
        files.Write($"{root}/member/identity.json", [1]);
        Array.ForEach([.. Log, "birth"], name => files.Write($"{root}/member/log/{name}", Encoding.ASCII.GetBytes(name)));
    }

    private static void Start(DataFiles data)
    {
        data.RequireLog();
        data.FinishInterrupted();
        data.MoveLogToWalDirectory();
        data.RecordLogLocation();
    }

    private static bool IsWhole(IFileSystem files, string directory) => Array.TrueForAll(Log, name => files.ReadText($"{directory}/{name}") == name);
}
