using System.Buffers.Binary;
using System.IO.Hashing;
using Veche.Api;
using Veche.Store.Mvcc;

namespace Veche.Store.Standby;

/// <summary>A hash of one revision's events. It shows a source that was restored, and has used the standby's revision again for another write.</summary>
internal static class Fingerprint
{
    /// <summary>Hashes the events of a revision, in their order; 0 when there are none.</summary>
    public static ulong Of(IEnumerable<Event> events) =>
        events.Aggregate(0UL, static (hash, told) => Add(hash, told.Type != Event.Types.EventType.Put, new KeyValueFields(told.Kv)));

    internal static ulong AddDeletion(ulong hash, ReadOnlySpan<byte> key) => XxHash3.HashToUInt64(key, (long)hash);

    internal static ulong Add(ulong hash, bool isDeletion, in KeyValueFields kv)
    {
        hash = AddDeletion(hash, kv.Key);
        if (isDeletion)
        {
            return hash;
        }

        Span<byte> numbers = stackalloc byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(numbers, kv.Version);
        BinaryPrimitives.WriteInt64LittleEndian(numbers[sizeof(long)..], kv.Lease);
        return XxHash3.HashToUInt64(kv.Value, (long)XxHash3.HashToUInt64(numbers, (long)hash));
    }
}
