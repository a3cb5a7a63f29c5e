using Veche.Raft;

namespace Veche.Log;

/// <summary>Finds the members of a log that does not open, in the heads and records that are intact, before and after the damage.</summary>
internal sealed class DamagedLog
{
    private readonly List<(long Index, Configuration Members)> _found = [];
    private readonly SegmentWindow _window = new(string.Empty);

    /// <summary>Null until a head or a record has shown it.</summary>
    private uint? _salt;

    /// <summary>Changes nothing. Empty when none can be read, and an earlier one when the damage hides the last.</summary>
    public static Configuration LastConfiguration(IDisk disk, LogOptions options)
    {
        var log = new DamagedLog();
        foreach (string name in disk.List())
        {
            if (Segment.TryParse(name, out long sequence))
            {
                IDiskFile file = disk.Open(name);
                using var segment = new Segment(sequence, file, file.Length);
                log.Read(segment, sequence == 1 ? options.InitialBase : null);
            }
        }

        return log._found.Count == 0 ? Configuration.Empty : log._found.MaxBy(static one => one.Index).Members;
    }

    private void Read(Segment segment, SnapshotPoint? expectedBase)
    {
        SegmentHeader? header = SegmentHeader.TryDecode(_window.Read(segment, 0, SegmentHeader.MaxLength), segment.Name);
        _salt = header?.Salt;
        if ((header?.Base ?? expectedBase) is { } first)
        {
            _found.Add((first.Position.Index, first.Configuration));
        }

        int used = _window.UsedBytes(segment);
        for (int offset = 0; offset < used && offset + Record.HeaderLength <= segment.Length;)
        {
            offset += ReadRecord(segment, offset);
        }
    }

    /// <returns>The distance to where the next may begin.</returns>
    private int ReadRecord(Segment segment, int offset)
    {
        uint salt = _salt ?? Record.SaltOf(_window.Read(segment, offset, Record.HeaderLength).Span);
        if (!_window.TryReadRecord(segment, offset, salt, out Record record, out ReadOnlyMemory<byte> bytes))
        {
            return 8;
        }

        _salt = salt;
        if (record.Type is RecordType.KeepThrough or RecordType.Reset)
        {
            _found.RemoveAll(one => one.Index > record.Index || record.Type == RecordType.Reset);
        }

        if (record is { Type: RecordType.Reset or RecordType.Compacted } or { Type: RecordType.Entry, Kind: EntryKind.Configuration }
            && ConfigurationEntry.TryDecode(bytes.Slice(Record.HeaderLength, record.PayloadLength), out Configuration? members, out _))
        {
            _found.Add((record.Index, members));
        }

        return record.Size;
    }
}
