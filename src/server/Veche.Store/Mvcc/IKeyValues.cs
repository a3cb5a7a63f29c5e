using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>
/// Key-values at one moment: a committed state, or one in the middle of a batch. What it hands out is shared and must not be changed. A value that is not asked
/// for may be missing: a large one would take a read of its own.
/// </summary>
internal interface IKeyValues
{
    /// <summary>The revision of the moment; inside a transaction that has changed something, the one it will get.</summary>
    long Revision { get; }

    long CompactRevision { get; }

    KeyValue? Current(ByteString key, bool withValue);

    /// <summary>Calls for each record of a range, in order of keys, until it answers false. The revision is neither compacted nor in the future.</summary>
    void ForEach(KeyRange range, long revision, MvccReader.RecordVisitor visit);

    long Count(KeyRange range, long revision);

    /// <summary>A part at the end of a range that has so many keys or more, or all of it.</summary>
    KeyRange Tail(KeyRange range, long revision, long keys);

    /// <summary>The key-value that a record stands for, with its value.</summary>
    ReadOnlySpan<byte> Resolve(ReadOnlySpan<byte> record);

    bool HasLease(long id);
}
