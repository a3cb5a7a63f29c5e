using Veche.Log;
using Veche.Raft;
using Veche.Replica.Start;

namespace Veche.Hosting.Tests;

/// <summary>What a member remembers of its earlier processes, beside its log.</summary>
public sealed class IncarnationTests : IDisposable
{
    private static readonly RaftStart Start = new() { Base = new SnapshotPoint(new LogPosition(1, 1), Configuration.Of([new MemberId(1)])) };

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-incarnation-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_member_that_was_restored_again_says_so_when_a_heartbeat_comes_before_the_refusal()
    {
        using var backup = new MemoryStream();
        await using (var source = new HostCluster(1))
        {
            await source.Start(1).ProposeAsync(Adder.Add(1));
            await source[1].ExportAsync(backup);
        }

        await using var cluster = new HostCluster(2, _directory)
        {
            Configure = static options => options with { ClusterId = 43, Judge = static (_, _) => PeerVerdict.Welcome },
        };
        async Task<ReplicaHost> RestoreAsync(int number)
        {
            backup.Position = 0;
            await ReplicaBackup.RestoreAsync(cluster.OptionsOf(number), backup);
            return cluster.Start(number);
        }

        await RestoreAsync(1);
        await RestoreAsync(2);
        await cluster.ElectAsync();
        await cluster.StopAsync(2);
        Directory.Delete(Path.Combine(_directory, "2"), recursive: true);
        ReplicaHost again = await RestoreAsync(2);
        await UntilAsync(() => again.Failure is not null);
        Assert.Equal(PeerVerdict.LostItsDisk, Assert.IsType<MemberExpelledException>(again.Failure).Verdict);
    }

    [Fact]
    public async Task An_emptied_member_that_hears_the_leader_before_it_is_refused_says_the_same()
    {
        await using var cluster = new HostCluster(2) { Configure = static options => options with { Judge = static (_, _) => PeerVerdict.Welcome } };
        cluster.Start(1);
        cluster.Start(2);
        await cluster.ElectAsync();
        await cluster.StopAsync(2);
        ReplicaHost emptied = cluster.Start(2);
        await UntilAsync(() => emptied.Failure is not null);
        Assert.Equal(PeerVerdict.LostItsDisk, Assert.IsType<MemberExpelledException>(emptied.Failure).Verdict);
    }

    [Fact]
    public async Task An_older_copy_that_a_leader_has_recognized_is_refused_after_that_leader_too()
    {
        await using var cluster = new HostCluster(2, _directory);
        (string own, string copy) = (Path.Combine(_directory, "2"), Path.Combine(_directory, "copy"));
        cluster.Start(1);
        cluster.Start(2);
        await cluster.ElectAsync();
        await cluster.StopAsync(2);
        Directory.CreateDirectory(copy);
        Array.ForEach(Directory.GetFiles(own), file => File.Copy(file, Path.Combine(copy, Path.GetFileName(file))));
        cluster.Start(2);
        await cluster[1].ProposeAsync(Adder.Add(1));
        await cluster.StopAsync(2);
        Directory.Delete(own, recursive: true);
        Directory.Move(copy, own);
        ReplicaHost older = cluster.Start(2);
        await UntilAsync(() => older.Failure is not null);

        await cluster.StopAsync(2);
        await cluster.StopAsync(1);
        cluster.Start(1);
        ReplicaHost again = cluster.Start(2);
        Assert.NotEqual(older.Incarnation, again.Incarnation);
        await UntilAsync(() => again.Failure is not null);
        Assert.Equal(PeerVerdict.LostItsDisk, Assert.IsType<MemberExpelledException>(again.Failure).Verdict);
    }

    [Fact]
    public void A_process_numbers_on_above_the_one_before_though_the_clock_was_set_back()
    {
        var disk = new MemoryDisk(canCrash: true);
        long first = Open(disk, Start, 1L << 50).FirstNumber;
        long second = Open(disk.Crash(static () => false), Start, 1L << 49).FirstNumber;
        Assert.Equal(1L << 50, first);
        Assert.True(second > first + (1L << 32), $"{second} after {first}");
    }

    /// <summary>A member that was put back answered its clients with the entries of its earlier process, and so acknowledged writes that no log had.</summary>
    [Fact]
    public void Two_processes_that_start_from_copies_of_one_directory_use_different_numbers()
    {
        var disk = new MemoryDisk(canCrash: true);
        Open(disk, Start, 1L << 50);
        long AfterMs(long ms) => Open(disk.Crash(static () => false), Start, (1L << 50) + (ms << 20)).FirstNumber;
        Assert.Equal(1000L << 20, AfterMs(2000) - AfterMs(1000));
    }

    [Fact]
    public void Its_number_and_that_it_has_taken_part_survive_a_power_loss()
    {
        var disk = new MemoryDisk(canCrash: true);
        var blank = new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, Start.Base.Configuration) };
        Incarnation made = Open(disk, blank, 1);
        Assert.Equal(made.Value, Open(disk.Crash(static () => false), blank, 1).Value);
        made.MarkEstablished();
        Assert.Throws<StartRefusedException>(() => Open(disk.Crash(static () => false), blank, 1));
        made.Resume(77);
        Assert.Equal(77ul, Open(disk.Crash(static () => false), Start, 1).Value);
    }

    [Fact]
    public void An_empty_disk_gets_another_number() =>
        Assert.NotEqual(Open(new MemoryDisk(), Start, 1).Value, Open(new MemoryDisk(), Start, 1).Value);

    [Fact]
    public void Its_number_stays_the_same_whatever_else_is_written_beside_it()
    {
        var disk = new MemoryDisk();
        Incarnation made = Open(disk, Start, 7L << 50);
        made.MarkEstablished();
        Incarnation again = Open(disk, Start, 1);
        Assert.Equal(made.Value, again.Value);
        Assert.True(again.FirstNumber > made.FirstNumber);
        Assert.Throws<StartRefusedException>(() => Open(disk, new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, Start.Base.Configuration) }, 1));
    }

    private static Incarnation Open(IDisk disk, RaftStart start, long numbersByClock) =>
        Incarnation.Open(disk, start, numbersByClock, OpenedStorage.SettingsOf(ReplayGuardTests.Options).Random);
}
