using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Storage;
using Veche.Store.Directories;

namespace Veche.Store.Tests;

public sealed class DataFilesTests : IDisposable
{
    private string Data { get; } = Directory.CreateTempSubdirectory("veche-data-").FullName;

    [Theory]
    [InlineData("removed-7.part/log")]
    [InlineData("removed-7.part/store")]
    [InlineData("removed-7.part/identity.json")]
    [InlineData("member/generation")]
    public void A_recovery_that_stops_at_any_rename_is_completed_by_the_next_start(string blocked)
    {
        static void Fill(string directory, ulong id)
        {
            new StoredIdentity(id, id, []).Write(DataFiles.OfServer(directory));
            Array.ForEach(["log", "store"], name => Directory.CreateDirectory(Path.Combine(directory, "member", name, $"of-{id}")));
        }

        var files = new GenerationFiles(DataFiles.OfServer(Data), new AutopilotFiles(DataFiles.OfServer(Data)));
        Fill(Data, 7);
        Fill(files.Scratch, 8);
        files.Commit(DataFiles.OfServer(files.Scratch), 1);
        Directory.CreateDirectory(Path.Combine(Data, blocked, "obstacle"));
        Assert.ThrowsAny<SystemException>(files.Complete);

        Directory.Delete(Path.Combine(Data, blocked), recursive: true);
        files.Complete();
        Assert.Equal((1, 8UL), (files.Generation, files.ReadIdentity()!.Cluster));
        string[] kept = ["member/log/of-8", "member/store/of-8", "removed-7/log/of-7", "removed-7/store/of-7", "removed-7/identity.json"];
        Assert.All(kept, name => Assert.True(Path.Exists(Path.Combine(Data, name)), name));
    }

    [Fact]
    public void A_restore_into_a_mount_point_works_inside_it_and_an_unfinished_one_keeps_the_member_from_starting_empty()
    {
        var data = DataFiles.OfServer(Data);
        Directory.CreateDirectory(Path.Combine(Data, "lost+found"));
        string scratch = data.Restore(unfinished =>
        {
            new StoredIdentity(7, 7, []).Write(unfinished);
            Assert.True(data.MayRestore);
            Assert.Throws<IOException>(data.FinishInterrupted);
            return unfinished.Root;
        });
        Assert.All([scratch, data.ReplayScratch], path => Assert.Equal(Data, Path.GetDirectoryName(path)));
        Assert.Equal(["lost+found", "member"], data.Files.List(Data).Select(Path.GetFileName));
        Assert.False(data.MayRestore);
    }

    [Fact]
    public void The_store_in_use_is_deleted_neither_as_scratch_nor_as_a_leftover()
    {
        string engine = Directory.CreateDirectory(Path.Combine(Data, "store-2")).FullName;
        File.WriteAllText(Path.Combine(Data, DataFiles.CurrentFile), "store-2\n");
        Assert.Throws<InvariantBrokenException>(() => DataFiles.DeleteScratch(RealFileSystem.Instance, engine));
        Assert.Throws<InvariantBrokenException>(() => DataFiles.DeleteEngine(RealFileSystem.Instance, engine));
        Assert.True(Directory.Exists(engine));
    }

    [Fact]
    public void A_salvage_does_not_guess_which_log_belongs_to_which_copy_of_a_member()
    {
        string[] copies = [Path.Combine(Data, "a"), Path.Combine(Data, "b")];
        Array.ForEach(copies, static copy => new StoredIdentity(7, 1, []).Write(DataFiles.OfServer(copy)));
        IOException refused = Assert.Throws<IOException>(() => new DirectorySalvage(StoreVolume.Real, "run")
            .Run(copies, [.. copies.Select(static copy => copy + "-wal")], Path.Combine(Data, "salvaged.db"), static _ => { }));
        Assert.Contains("copies of one member", refused.Message, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(Data, recursive: true);
}
