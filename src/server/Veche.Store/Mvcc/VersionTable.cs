using Google.Protobuf;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>The index of a range in memory, for the revisions that one state can read. These never change, so no write invalidates it. Immutable.</summary>
internal sealed class VersionTable(KeyRange range, long compactRevision, long lastRevision)
{
    private const int Tombstone = -1;
    private const int BytesPerVersion = 24;
    private const int BytesPerKey = 112;

    private static readonly Comparer<IndexedVersion> ByRevision = Comparer<IndexedVersion>.Create(static (left, right) => left.At.CompareTo(right.At));

    private readonly List<ByteString> _keys = [];
    private readonly List<IndexedVersion[]> _versions = [];

    public long Bytes { get; private set; }

    /// <summary>Null when the range has too many versions or bytes.</summary>
    public static VersionTable? Read(in OpenState state, KeyRange range, long maxVersions, long maxBytes)
    {
        var table = new VersionTable(range, state.CompactRevision, state.Revision);
        using IEngineIterator index = IndexWalk.Open(state.View, range);
        byte[] end = IndexWalk.Bound(range.End);
        List<IndexedVersion> versions = [];
        for (index.Seek(IndexWalk.Bound(range.Key)); index.IsValid && index.Key.SequenceCompareTo(end) < 0; versions.Clear())
        {
            byte[] first = index.Key.ToArray(), key = new byte[first.Length];
            for (table.Bytes += BytesPerKey + key.Length; index.IsValid && KeyLayout.IsSameUserKey(index.Key, first); index.Next())
            {
                if (--maxVersions < 0 || (table.Bytes += BytesPerVersion) > maxBytes)
                {
                    return null;
                }

                versions.Add(IndexedVersion.Of(index) ?? new(KeyLayout.ReadIndexRevision(index.Key), Tombstone));
            }

            table._keys.Add(ByteString.CopyFrom(key, 0, KeyLayout.ReadIndexUserKey(first, key)));
            table._versions.Add([.. versions]);
        }

        return table;
    }

    public bool Covers(KeyRange part, long revision) => revision >= compactRevision && revision <= lastRevision && range.Contains(part.Key.Span)
        && (range.End is not { } end || (part.End is { } partEnd && KeyComparer.Instance.Compare(partEnd, end) <= 0));

    /// <inheritdoc cref="IndexWalk.ForEachAt(IEngineView, KeyRange, long, IndexWalk.Visitor)"/>
    public bool ForEachAt(KeyRange part, long revision, IndexWalk.Visitor visit)
    {
        int first = _keys.BinarySearch(part.Key, KeyComparer.Instance);
        for (int i = first < 0 ? ~first : first; i < _keys.Count && part.IsBeforeEnd(_keys[i].Span); i++)
        {
            int later = ~Array.BinarySearch(_versions[i], new IndexedVersion(new Revision(revision, long.MaxValue), 0), ByRevision);
            if (later > 0 && _versions[i][later - 1] is { Length: not Tombstone } found && !visit(_keys[i].Span, found, later == _versions[i].Length))
            {
                return false;
            }
        }

        return true;
    }
}
