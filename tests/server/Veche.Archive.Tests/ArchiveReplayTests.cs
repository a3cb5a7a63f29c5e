using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Store;

namespace Veche.Archive.Tests;

/// <summary>How a base and the segments after it get into a store.</summary>
public sealed class ArchiveReplayTests : IDisposable
{
    private readonly GrowingArchive _archive = new();
    private readonly KeyValueStore _store = KeyValueStore.Open(new StoreOptions());

    public void Dispose()
    {
        _archive.Dispose();
        _store.Dispose();
    }

    [Theory]
    [InlineData(1, new long[0])]
    [InlineData(3, new long[] { 3 })]
    [InlineData(4, new long[] { 3, 4 })]
    public void Segments_are_applied_only_until_the_target_and_each_is_reported(long revision, long[] expected)
    {
        _archive.PutThrough(3);
        _archive.AddSegment();
        _archive.PutThrough(5);
        _archive.AddSegment();
        ArchiveStretch timeline = ArchiveCatalog.Of(_archive.Objects.Keys).Latest!;
        List<long> reported = [];
        ArchiveReplay replay = ArchiveReplay.Run(
            _store, timeline, timeline.First!, new ArchiveTarget(revision, null), _archive.Read, () => reported.Add(_store.CurrentRevision));
        Assert.Equal(expected, reported);
        Assert.Equal((true, 100 * revision), (replay.IsDone, replay.TimeMs));
    }

    [Fact]
    public void Entries_that_overlap_are_applied_once_and_a_gap_is_refused()
    {
        var replay = new ArchiveReplay(_store, default, 0);
        replay.Apply([Put(1), Put(2)], []);
        replay.Apply([Put(2), Put(3)], []);
        Assert.Equal(4, _store.CurrentRevision);
        Assert.Equal("entry 4 is not in the archive", Assert.Throws<InvalidDataException>(() => replay.Apply([Put(5)], [])).Message);
    }

    [Fact]
    public void Entries_that_only_look_like_a_standbys_are_applied_like_any_other()
    {
        byte[] tag = [0x92, 0x06];
        var replay = new ArchiveReplay(_store, default, 0);
        replay.Apply([Put(1) with { Data = tag }, Put(2) with { Data = CommandHeader.Wrap(new MemberId(1), 2, tag) }, Put(3, tag)], []);
        Assert.Equal((3, 2, null), (_store.Applied.Index, _store.CurrentRevision, replay.Obstacle));
    }

    [Fact]
    public void A_base_may_have_empty_parts_and_must_not_end_early()
    {
        _archive.PutThrough(3);
        byte[] image = _archive.Read(_archive.AddBase());
        ArchiveStretch timeline = ArchiveCatalog.Of(Enumerable.Range(0, 3).Select(static part => Names.State(3, part: part, isLast: part == 2))).Latest!;
        void Load(params byte[][] parts) => ArchiveReplay.Load(_store, timeline, timeline.First!, name => parts[name.Part]);
        Assert.Throws<InvalidDataException>(() => Load(image[..10], [], image[10..^1]));
        Load(image[..10], [], image[10..]);
        Assert.Equal(3, _store.CurrentRevision);
    }

    private static Entry Put(long index, params byte[] value)
    {
        var command = new Command { Put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(value) } };
        return new Entry(index, 1, EntryKind.Command, CommandHeader.Wrap(new MemberId(1), index, command.ToByteArray()));
    }
}
