using System.Buffers.Binary;
using Veche.Raft;

namespace Veche.Log.Tests;

/// <summary>A segment's header keeps the addresses of its configuration, and has the newer format only then.</summary>
public sealed class AddressesInTheLogTests
{
    [Theory]
    [InlineData(null, 2u)]
    [InlineData("10.0.0.2:7000", 3u)]
    public void Entries_are_found_behind_the_header(string? address, uint version)
    {
        MemberId self = new(1), other = new(2);
        ConfigurationChange change = ConfigurationChange.Of(ConfigurationOperation.AddLearner, other);
        change = address is null ? change : change with { Addresses = new Dictionary<MemberId, string> { [other] = address } };
        Assert.True(change.TryApply(Configuration.Of([self]), out Configuration? configuration, out _));
        var disk = new MemoryDisk();
        var options = new LogOptions
        {
            Identity = new LogIdentity(42, self),
            SegmentBytes = 64 << 10,
            InitialBase = new SnapshotPoint(new LogPosition(5, 1), configuration),
        };
        using (WriteAheadLog log = WriteAheadLog.Open(disk, options).Log)
        {
            log.Write(new LogWrite { WriteId = 1, HardState = new HardState(1, self), Entries = [new Entry(6, 1, EntryKind.Command, new byte[3])] });
            log.Sync();
        }

        LogRecovery reopened = WriteAheadLog.Open(disk, options with { InitialBase = new SnapshotPoint(LogPosition.Zero, Configuration.Empty) });
        reopened.Log.Dispose();
        Assert.Equal((6, address), (Assert.Single(reopened.Start.Entries).Index, reopened.Start.Base.Configuration.AddressOf(other)));
        using IDiskFile segment = disk.Open(Segment.NameOf(1));
        byte[] stored = new byte[4];
        segment.Read(8, stored);
        Assert.Equal(version, BinaryPrimitives.ReadUInt32LittleEndian(stored));
    }
}
