using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Raft;
using Veche.Replica;
using Veche.Store;

namespace Veche.Archive.Tests;

/// <summary>A cluster as one store, and its archive. Entry N is applied at time 100 N. A put that makes revision R writes the key kR.</summary>
internal sealed class GrowingArchive : IDisposable
{
    private readonly List<Entry> _unarchived = [];

    public GrowingArchive()
    {
        Do(new Command());
        AddBase();
        _unarchived.Clear();
    }

    public KeyValueStore Store { get; } = KeyValueStore.Open(new StoreOptions());

    /// <summary>Null for the content of a damaged object.</summary>
    public Dictionary<ArchiveName, byte[]?> Objects { get; } = [];

    public string Timeline { get; set; } = Names.First;

    public Func<long, long> TimeOfEntry { get; set; } = static index => 100 * index;

    public long NowMs => TimeOfEntry(Store.Applied.Index);

    public static KeyValue VersionAt(long revision) =>
        new() { Key = ByteString.CopyFromUtf8($"k{revision}"), CreateRevision = revision, ModRevision = revision, Version = 1 };

    public void Do(Command command)
    {
        long index = Store.Applied.Index + 1;
        _unarchived.Add(new Entry(index, 1, EntryKind.Command, CommandHeader.Wrap(new MemberId(1), index, command.ToByteArray())));
        var batch = new ApplyBatch();
        ApplyBatches.Add(batch, _unarchived[^1], MemberId.None, static _ => false);
        Store.Apply(batch);
    }

    public void Do(StandbyCommand command) => Do(new Command { Standby = new StandbyCommand(command) { Generation = Store.Standby.Generation } });

    public void PutThrough(long revision)
    {
        while (Store.CurrentRevision < revision)
        {
            Do(new Command { Put = new PutRequest { Key = VersionAt(Store.CurrentRevision + 1).Key } });
        }
    }

    public void Compact() => Do(new Command { Compact = new CompactionRequest { Revision = Store.CurrentRevision } });

    /// <summary>Archives the entries since the last segment.</summary>
    public ArchiveName AddSegment()
    {
        ArchiveName name = Names.Segment(_unarchived[0].Index, _unarchived[^1].Index, NowMs, Timeline);
        Objects[name] = SegmentFormat.Encode(_unarchived, [.. _unarchived.Select(entry => new TimeMark(entry.Index, TimeOfEntry(entry.Index)))]);
        _unarchived.Clear();
        return name;
    }

    public ArchiveName AddBase()
    {
        using IStateImage image = Store.Capture(out long revision);
        using var content = new MemoryStream();
        image.WriteTo(content);
        ArchiveName name = Names.State(image.Applied.Index, revision, NowMs, Timeline);
        Objects[name] = content.ToArray();
        return name;
    }

    public IEnumerable<ArchiveName> List(ArchiveName? after) => Objects.Keys.Where(name => string.CompareOrdinal(name.ToString(), after?.ToString()) > 0);

    public byte[] Read(ArchiveName name) => Objects[name] ?? throw new InvalidDataException($"{name} is damaged");

    public void Dispose() => Store.Dispose();
}
