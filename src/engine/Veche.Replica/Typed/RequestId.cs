using System.Buffers.Binary;

namespace Veche.Replica;

/// <summary>Identifies a request across its retries, so that it is applied at most once (Raft thesis §6.3).</summary>
/// <param name="Session">A version 7 UUID. Sessions expire in the order of their ids, which begin with a timestamp.</param>
/// <param name="Sequence">The request's number in its session, 0 or more. Default 0, for a session of one request.</param>
/// <param name="CompletedBelow">The caller will not retry requests of this session below this number, so their results can be dropped. Default 0.</param>
public readonly record struct RequestId(Guid Session, long Sequence = 0, long CompletedBelow = 0)
{
    private const long MaxUnixMs = (1L << 48) - 1;

    /// <summary>A version 7 UUID from a given time and given random bits, for a simulation.</summary>
    /// <param name="unixMs">Milliseconds since 1970, 0 to 2^48 - 1.</param>
    /// <param name="random">Distinguishes the sessions of one millisecond.</param>
    public static Guid SessionAt(long unixMs, ulong random)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(unixMs);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(unixMs, MaxUnixMs);
        const ulong Version = 0x7000, Variant = 0b10UL << 62;
        return ToGuid(new UInt128(((ulong)unixMs << 16) | Version | (random >> 62), Variant | (random & (ulong.MaxValue >> 2))));
    }

    /// <summary>The timestamp in a version 7 UUID, in milliseconds since 1970.</summary>
    internal static long UnixMsOf(Guid session) => (long)(ToNumber(session) >> 80);

    internal static UInt128 ToNumber(Guid session)
    {
        Span<byte> bytes = stackalloc byte[16];
        session.TryWriteBytes(bytes, bigEndian: true, out _);
        return BinaryPrimitives.ReadUInt128BigEndian(bytes);
    }

    internal static Guid ToGuid(UInt128 number)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, number);
        return new Guid(bytes, bigEndian: true);
    }
}
