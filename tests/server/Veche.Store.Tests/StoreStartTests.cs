using Veche.Log;
using Veche.Raft;
using Veche.Replica.Storage;
using Veche.Store.Directories;

namespace Veche.Store.Tests;

/// <summary>Member 1 has a log that is damaged before its last configuration.</summary>
public sealed class StoreStartTests : IDisposable
{
    private const int InHead = 20;
    private const int InFirstEntry = 600;

    private readonly DataFiles _data = DataFiles.OfServer(Directory.CreateTempSubdirectory("veche-start-").FullName);
    private readonly LogOptions _options = new()
    {
        Identity = new LogIdentity(7, new MemberId(1)),
        SegmentBytes = LogOptions.MinSegmentBytes,
        Salt = 5,
        InitialBase = new SnapshotPoint(LogPosition.Zero, Members("123", learners: "")),
    };

    [Theory]
    [InlineData("12", "3", InFirstEntry, false)]
    [InlineData("12", "3", InHead, false)]
    [InlineData("1", "23", InFirstEntry, false)]
    [InlineData("124", "", InFirstEntry, true)]
    [InlineData("124", "", InHead, true)]
    [InlineData("2", "1", InFirstEntry, true)]
    public void A_member_gives_up_its_store_only_if_the_other_voters_can_elect_a_leader(string voters, string learners, int damageAt, bool repairs)
    {
        WriteDamaged(damageAt, Change(Members(voters, learners)));
        Assert.Equal(repairs, MayRepair(isForced: false));
        Assert.False(MayRepair(isForced: true));
    }

    [Fact]
    public void A_configuration_that_was_overwritten_does_not_count()
    {
        WriteDamaged(InFirstEntry, Change(Members("12", "")), new LogWrite { WriteId = 3, KeepThrough = 1 });
        Assert.True(MayRepair(isForced: false));
    }

    public void Dispose() => Directory.Delete(_data.Root, recursive: true);

    private static Configuration Members(string voters, string learners) =>
        Configuration.Of(voters.Select(static id => new MemberId(id - 48UL)), learners.Select(static id => new MemberId(id - 48UL)));

    private static LogWrite Change(Configuration members) =>
        new() { WriteId = 2, Entries = [new Entry(2, 1, EntryKind.Configuration, ConfigurationEntry.Encode(members))] };

    private bool MayRepair(bool isForced) => new StoreStart(StoreVolume.Real, _data, _options, isForced).MayRepair();

    private void WriteDamaged(int offset, params LogWrite[] writes)
    {
        using var disk = new RealDisk(_data.Log);
        LogRecovery opened = WriteAheadLog.Open(disk, _options);
        var first = new LogWrite { WriteId = 1, HardState = new HardState(1, MemberId.None), Entries = [new Entry(1, 1, EntryKind.Command, new byte[1000])] };
        using (opened.Log)
        {
            foreach (LogWrite write in writes.Prepend(first))
            {
                opened.Log.Write(write);
                opened.Log.Sync();
            }
        }

        using IDiskFile file = disk.Open(opened.End.Name);
        file.Write(offset, [0xFF]);
        Assert.Throws<LogDamagedException>(() => WriteAheadLog.Open(disk, _options));
    }
}
