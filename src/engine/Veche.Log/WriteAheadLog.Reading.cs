using System.Buffers;
using Veche.Raft;

namespace Veche.Log;

/// <summary>Entries back from disk, beside the writer.</summary>
internal sealed partial class WriteAheadLog
{
    /// <summary>Bytes that are read at once to be verified.</summary>
    private const int VerifiedAtOnceBytes = 64 << 10;

    /// <summary>Reads entries that are durable, in order, from the first asked for until one is missing or the bytes are used up.</summary>
    /// <param name="first">First index.</param>
    /// <param name="last">Last index.</param>
    /// <param name="maxBytes">Stop before more bytes of entries than this; one is always read.</param>
    /// <param name="into">Gets the entries.</param>
    /// <returns>How many were read; 0 when the log does not have the first.</returns>
    /// <exception cref="LogDamagedException">A record is not what was written.</exception>
    public int Read(long first, long last, long maxBytes, List<Entry> into)
    {
        // Files are only removed under this lock, so what the index points to stays while it is held. Writing does not take it.
        lock (_filesLock)
        {
            List<RecordLocation> locations = Locate(first, last, maxBytes);
            for (int i = 0; i < locations.Count; i++)
            {
                into.Add(ReadEntry(locations[i], first + i));
            }

            return locations.Count;
        }
    }

    /// <summary>Reads entries as <see cref="Read"/> does, only to see whether they are whole: in large pieces, and nothing is kept of them.</summary>
    /// <param name="first">First index.</param>
    /// <param name="maxBytes">Stop before more bytes of entries than this; one is always read.</param>
    /// <param name="bytes">How many bytes they take in the log.</param>
    /// <returns>How many were read; 0 when the log does not have the first.</returns>
    /// <exception cref="LogDamagedException">A record is not what was written.</exception>
    public int Verify(long first, long maxBytes, out long bytes)
    {
        bytes = 0;
        lock (_filesLock)
        {
            List<RecordLocation> locations = Locate(first, long.MaxValue, maxBytes);
            for (int i = 0, next; i < locations.Count; i = next)
            {
                int length = locations[i].Size;
                for (next = i + 1;
                    next < locations.Count && Follows(locations[next], locations[next - 1]) && length + locations[next].Size <= VerifiedAtOnceBytes; next++)
                {
                    length += locations[next].Size;
                }

                VerifyPiece(locations, i, next, first, length);
                bytes += length;
            }

            return locations.Count;
        }
    }

    private static bool Follows(in RecordLocation next, in RecordLocation previous) =>
        ReferenceEquals(next.Segment, previous.Segment) && next.Offset == previous.Offset + previous.Size;

    private static void VerifyPiece(List<RecordLocation> locations, int from, int to, long first, int length)
    {
        byte[] piece = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            int read = locations[from].Segment.File.Read(locations[from].Offset, piece.AsSpan(0, length));
            for (int i = from, at = 0; i < to; at += locations[i].Size, i++)
            {
                RequireWhole(locations[i], first + i, piece.AsSpan(0, read)[Math.Min(at, read)..Math.Min(at + locations[i].Size, read)]);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
        }
    }

    /// <summary>Where entries are that are durable, from the first asked for until one is missing or the bytes are used up.</summary>
    private List<RecordLocation> Locate(long first, long last, long maxBytes)
    {
        List<RecordLocation> locations = [];
        lock (_indexLock)
        {
            if (first <= _index.Base.Index)
            {
                return locations;
            }

            long bytes = 0;
            for (long index = first; index <= Math.Min(last, _index.Last.Index); index++)
            {
                RecordLocation location = _index[index];
                bytes += location.Size;
                bool isDurable = !ReferenceEquals(location.Segment, _current) || location.Offset + location.Size <= Volatile.Read(ref _bufferOffset);
                if (!isDurable || (bytes > maxBytes && locations.Count > 0))
                {
                    break;
                }

                locations.Add(location);
            }
        }

        return locations;
    }

    private static Entry ReadEntry(in RecordLocation location, long index)
    {
        byte[] bytes = new byte[location.Size];
        int read = location.Segment.File.Read(location.Offset, bytes);
        Record record = RequireWhole(location, index, bytes.AsSpan(0, read));
        return new Entry(index, record.Term, record.Kind, bytes.AsMemory(Record.HeaderLength, record.PayloadLength));
    }

    private static Record RequireWhole(in RecordLocation location, long index, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != location.Size
            || !Record.TryRead(bytes, location.Segment.Salt, out Record record)
            || record.Type != RecordType.Entry
            || record.Index != index
            || record.Term != location.Term)
        {
            throw new LogDamagedException(
                $"{location.Segment.Name} is damaged at byte {location.Offset}: entry {index} is not what was written there.",
                "Start the member again: it repairs itself from the others, or says what to do.");
        }

        return record;
    }
}
