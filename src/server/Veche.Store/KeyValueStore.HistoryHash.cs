using Google.Protobuf;
using Veche.Api;
using Veche.Log;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>etcd's hash of the history, by which its tools compare members.</summary>
internal sealed partial class KeyValueStore
{
    /// <summary>
    /// etcd's hash of the keys and their history up to a revision: CRC-32C over the name of its bucket and each version's encoded revision and key-value.
    /// Versions that compaction allows to be removed do not count, removed or not, and neither does a deletion exactly at the compacted revision.
    /// </summary>
    /// <param name="revision">Up to here; 0 for the current revision.</param>
    /// <param name="current">The revision it was computed at.</param>
    /// <param name="compacted">The compact revision it was computed at.</param>
    /// <exception cref="StoreException">The revision is compacted or in the future.</exception>
    public uint HashHistory(long revision, out long current, out long compacted)
    {
        using OpenState state = OpenData();
        current = state.Revision;
        compacted = state.CompactRevision;
        long through = revision == 0 ? current : revision;
        if (through > current)
        {
            throw new StoreException(StoreErrors.FutureRevision);
        }

        if (through < compacted)
        {
            throw new StoreException(StoreErrors.Compacted);
        }

        uint crc = Checksum.Add(Checksum.Begin, "key"u8);
        byte[] room = new byte[Revision.Length + 1];
        long compactRevision = compacted;
        IEngineView view = state.View;

        // etcd: of what is compacted, only what would be kept by a compaction at the hashed revision counts; but when nothing lives there, everything
        // that the last compaction has left does.
        long keptAt = HasAnyKey(view, through) ? through : compactRevision;
        using IEngineIterator index = view.OpenIterator();
        MvccReader.ForEachChange(view, 0, through, (at, tombstone, bytes) =>
        {
            if (at.Main > compactRevision || (!tombstone && IsNewest(view, index, bytes, at, keptAt)))
            {
                int length = at.Write(room, tombstone);
                crc = Checksum.Add(crc, room.AsSpan(0, length));
                crc = Checksum.Add(crc, bytes);
            }

            return true;
        });
        return Checksum.Finish(crc);
    }

    private static bool HasAnyKey(IEngineView view, long revision)
    {
        bool any = false;
        MvccReader.ForEachAt(view, new KeyRange(ByteString.CopyFrom(0), ByteString.CopyFrom(0)), revision, withValues: false, _ =>
        {
            any = true;
            return false;
        });
        return any;
    }

    /// <summary>True when a version is its key's newest at a revision.</summary>
    private static bool IsNewest(IEngineView view, IEngineIterator iterator, ReadOnlySpan<byte> bytes, Revision at, long revision)
    {
        // Most compacted versions are current, and a look-up says so. A seek may have to pass over all the deletions that the compaction has left.
        KeyValue kv = KeyValue.Parser.ParseFrom(bytes);
        ByteString key = kv.Key;
        if (MvccReader.Current(view, key.Span, withValue: false) is { } now && now.ModRevision == at.Main && now.Version == kv.Version)
        {
            return true;
        }

        byte[] room = new byte[KeyLayout.MaxIndexLength(key.Length)];
        ReadOnlySpan<byte> newest = KeyLayout.WriteIndex(room, key.Span, new Revision(revision, long.MaxValue));
        iterator.SeekForPrevious(newest);
        return iterator.IsValid && KeyLayout.IsSameUserKey(iterator.Key, newest) && KeyLayout.ReadIndexRevision(iterator.Key) == at;
    }
}
