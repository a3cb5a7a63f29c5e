using System.Text;
using Veche.Raft;
using Veche.Replica.Storage;
using Veche.Simulation.Disks;

namespace Veche.Simulation.Tests;

public sealed class DataLayoutTests
{
    private static readonly string[] Optional = ["autopilot", "generation", "auto-compaction", "taken-from-etcd.json", "damaged-store/a", "damaged-store-2/a"];
    private static readonly string[] Kept = ["data/rollback/a", "data/removed-7/store/a", "data/before-reset/log/a"];

    [Theory]
    [InlineData(null)]
    [InlineData("wal")]
    public void A_move_into_the_member_folder_loses_nothing_on_a_full_disk_wherever_the_power_is_cut(string? wal)
    {
        int cuts = 0;
        for (ulong seed = 1; seed <= 300; seed++)
        {
            var random = new SimulationRandom(seed);
            var disk = new VirtualDisk();
            IFileSystem files = disk.Files;
            var data = new DataFiles(files, "data", wal);
            string[] state = ["identity.json", "store/a", .. wal is null ? ["log/wal-1"] : Array.Empty<string>(), .. Optional.Where(_ => random.Chance(0.5))];
            string[] kept = wal is null ? Kept : [.. Kept, "wal/wal-1"];
            string[] markers = ["data/member/veche-data-is-beside-this-folder", "data/member-is-marked"];
            foreach (string path in state.Select(static name => $"data/{name}").Concat(kept).Concat(markers.Take(random.Below(3))))
            {
                files.CreateDirectory(Path.GetDirectoryName(path)!);
                files.Write(path, Encoding.ASCII.GetBytes(path));
            }

            bool IsIn(string folder, string name) => files.ReadText($"{folder}/{name}") == $"data/{name}";
            for (int start = 0; start < 8; start++)
            {
                (disk.FreeBytes, disk.OperationsUntilCrash) = (0, random.Below(50));
                Exception? cut = Record.Exception(() =>
                {
                    data.FinishInterrupted();
                    data.MoveIntoMember();
                });
                disk.Crash(new CrashPlan(), random);
                cuts += cut is null ? 0 : 1;

                Assert.True(cut is null or CrashException, $"seed {seed}: {cut}");
                Assert.False(data.HasTwoStates || data.HasOnlyMarker || data.HasLostMarker, $"seed {seed}: the next start is refused");
                Assert.All(kept, path => Assert.Equal(path, files.ReadText(path)));
                Assert.All(state, name => Assert.True(IsIn("data", name) ^ IsIn("data/member", name) && (cut is not null || IsIn("data/member", name))));
                Assert.True(files.ReadText(data.Identity) == "data/identity.json" && files.FileExists($"{data.Store}/a") && data.HasLog);

                bool earlierReleaseRefuses = files.Read("data/identity.json") is []
                    || (!files.Exists("data/identity.json") && !files.Exists("data/log") && files.Exists("data/member/snap"));
                Assert.True(earlierReleaseRefuses || state.Skip(1).All(name => IsIn("data", name)), $"seed {seed}: an earlier release lacks data");
                if (cut is null)
                {
                    Assert.Equal(["before-reset", "member", "removed-7", "rollback"], disk.Files.At("data").Names);
                }
            }
        }

        Assert.InRange(cuts, 200, 2000);
    }

    /// <summary>A start leaves a move unfinished when a part of the state has become a link or a mount point.</summary>
    [Fact]
    public void Data_that_is_put_aside_in_the_middle_of_a_move_leaves_no_identity_behind()
    {
        string[] state = ["identity.json", "store/a", "log/wal-1"];
        int withPlaceholder = 0;
        for (ulong seed = 1; seed <= 300; seed++)
        {
            var random = new SimulationRandom(seed);
            var disk = new VirtualDisk();
            IFileSystem files = disk.Files;
            var data = new DataFiles(files, "data");
            foreach (string name in state)
            {
                files.CreateDirectory(Path.GetDirectoryName($"data/{name}")!);
                files.Write($"data/{name}", Encoding.ASCII.GetBytes(name));
            }

            void Cut(Action work)
            {
                disk.OperationsUntilCrash = random.Below(30);
                Assert.True(Record.Exception(work) is null or CrashException, $"seed {seed}");
                disk.Crash(new CrashPlan(), random);
                data.FinishInterrupted();
            }

            Cut(data.MoveIntoMember);
            withPlaceholder += files.Read("data/identity.json") is [] ? 1 : 0;
            Cut(() => data.PutAside(new MemberId(7)));
            Assert.False(files.Read(data.Identity) is [], $"seed {seed}: the next start finds a damaged identity");

            data.PutAside(new MemberId(7));
            Assert.False(data.HasData, $"seed {seed}");
            Assert.All(state, name => Assert.Equal(name, files.ReadText($"{Assert.Single(data.Copies)}/{name}")));
        }

        Assert.InRange(withPlaceholder, 30, 300);
    }
}
