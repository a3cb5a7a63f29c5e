using System.Buffers.Binary;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Integrity;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>The revisions of a state, for those who need no data.</summary>
internal sealed record StoreState(IKeyValueEngine Engine, long Revision, long CompactRevision, long HistoryBytes, long DataBytes, long Keys, long AppliedIndex)
{
    public static StoreState Of(IKeyValueEngine engine, in StoreMeta meta) =>
        new(engine, meta.Revision, meta.CompactRevision, meta.HistoryBytes, meta.DataBytes, meta.Keys, meta.Applied.Index);
}

/// <summary>One state to read: a view of the engine, and the revisions that belong to it.</summary>
internal readonly record struct OpenState(IEngineView View, long Revision, long CompactRevision, AuthView Auth, ReadCaches Caches) : IDisposable
{
    public CommittedKeyValues KeyValues(Func<Google.Protobuf.ByteString, CurrentRecord?>? recent = null) =>
        new(View, Revision, CompactRevision, Caches.Keys) { Recent = recent, State = this };

    public void Dispose() => View.Dispose();
}

/// <summary>What is in the same batch as the data it describes.</summary>
internal readonly record struct StoreMeta(
    LogPosition Applied, long Revision, long CompactRevision, long ReclaimedRevision, long DataBytes, long Keys, ulong AppliedHash, long AppliedHashSince)
{
    public const int Length = LengthWithoutHistory + 8;
    private const int LengthWithoutHistory = LengthWithoutHash + 1 + 16;
    private const int LengthWithoutHash = LengthWithoutBytes + 16;
    private const int LengthWithoutBytes = 1 + (5 * 8);
    public const long Uncounted = -1;

    /// <summary>Every Current record holds its value.</summary>
    public const byte InlineFormat = 1;

    /// <summary>A Current record may be a <see cref="Mvcc.ValueReference"/>. A program that knows only format 1 refuses such a store.</summary>
    public const byte ReferenceFormat = 2;

    public byte Format { get; init; } = InlineFormat;

    /// <summary>Of the keys and values of History. An earlier release ignores it, and drops it when it writes the record; it is counted again then.</summary>
    public long HistoryBytes { get; init; }

    /// <summary>A store that was written before one of its sums was kept is counted once.</summary>
    public StoreMeta Counted(IEngineView view)
    {
        bool hasTotals = DataBytes != Uncounted && Keys != Uncounted;
        if (hasTotals && HistoryBytes != Uncounted)
        {
            return this;
        }

        (long bytes, long history, long keys) = (0, 0, 0);
        using IEngineIterator iterator = view.OpenIterator();
        Span<byte> room = stackalloc byte[KeyLayout.MaxHistoryLength];
        foreach (byte kind in hasTotals ? [KeyLayout.Index] : (byte[])[KeyLayout.Current, KeyLayout.Index, KeyLayout.Lease, KeyLayout.Attachment])
        {
            for (iterator.Seek([kind]); iterator.IsValid && iterator.Key[0] == kind; iterator.Next())
            {
                bytes += iterator.Key.Length + (kind == KeyLayout.Current ? ValueReference.FullLength(iterator.Value) : iterator.Value.Length);
                keys += kind == KeyLayout.Current ? 1 : 0;
                history += kind == KeyLayout.Index ? IndexWalk.HistoryBytesOf(iterator, view, room) : 0;
            }
        }

        return this with { DataBytes = hasTotals ? DataBytes : bytes + history, Keys = hasTotals ? Keys : keys, HistoryBytes = history };
    }

    public byte[] ToArray()
    {
        byte[] bytes = new byte[Length];
        Encode(bytes);
        return bytes;
    }

    public void Encode(Span<byte> destination)
    {
        destination[0] = Format;
        BinaryPrimitives.WriteInt64LittleEndian(destination[1..], Applied.Index);
        BinaryPrimitives.WriteInt64LittleEndian(destination[9..], Applied.Term);
        BinaryPrimitives.WriteInt64LittleEndian(destination[17..], Revision);
        BinaryPrimitives.WriteInt64LittleEndian(destination[25..], CompactRevision);
        BinaryPrimitives.WriteInt64LittleEndian(destination[33..], ReclaimedRevision);
        BinaryPrimitives.WriteInt64LittleEndian(destination[41..], DataBytes);
        BinaryPrimitives.WriteInt64LittleEndian(destination[49..], Keys);
        destination[LengthWithoutHash] = (byte)StateCheck.Format;
        BinaryPrimitives.WriteUInt64LittleEndian(destination[(LengthWithoutHash + 1)..], AppliedHash);
        BinaryPrimitives.WriteInt64LittleEndian(destination[(LengthWithoutHash + 9)..], AppliedHashSince);
        BinaryPrimitives.WriteInt64LittleEndian(destination[LengthWithoutHistory..], HistoryBytes);
    }

    public static StoreMeta Decode(ReadOnlySpan<byte> source)
    {
        if (source.Length < LengthWithoutBytes || source[0] is not (InlineFormat or ReferenceFormat))
        {
            throw source.Length > 0 && source[0] > ReferenceFormat
                ? new InvalidDataException(
                    $"the store has format version {source[0]}; this version of Veche knows {ReferenceFormat}. "
                    + "Start the version that wrote it, or a later one.")
                : new StateDamagedException("the store's own record is damaged");
        }

        // A version before this one did not hash, and another one may have hashed otherwise: what it did is not known then, until the next check.
        bool isHashed = source.Length >= LengthWithoutHistory && source[LengthWithoutHash] == StateCheck.Format;

        return new StoreMeta(
            new LogPosition(BinaryPrimitives.ReadInt64LittleEndian(source[1..]), BinaryPrimitives.ReadInt64LittleEndian(source[9..])),
            BinaryPrimitives.ReadInt64LittleEndian(source[17..]),
            BinaryPrimitives.ReadInt64LittleEndian(source[25..]),
            BinaryPrimitives.ReadInt64LittleEndian(source[33..]),
            source.Length >= LengthWithoutHash ? BinaryPrimitives.ReadInt64LittleEndian(source[41..]) : Uncounted,
            source.Length >= LengthWithoutHash ? BinaryPrimitives.ReadInt64LittleEndian(source[49..]) : Uncounted,
            isHashed ? BinaryPrimitives.ReadUInt64LittleEndian(source[(LengthWithoutHash + 1)..]) : 0,
            isHashed ? BinaryPrimitives.ReadInt64LittleEndian(source[(LengthWithoutHash + 9)..]) : 0)
        {
            Format = source[0],
            HistoryBytes = source.Length >= Length ? BinaryPrimitives.ReadInt64LittleEndian(source[LengthWithoutHistory..]) : Uncounted,
        };
    }
}
