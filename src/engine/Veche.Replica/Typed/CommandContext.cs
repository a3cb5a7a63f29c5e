using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Veche.Replica;

/// <summary>The time and the new ids of one command. They are equal at all members, and in every replay.</summary>
public sealed class CommandContext
{
    private readonly long? _unixMs;
    private readonly UInt128 _session;
    private readonly long _index;
    private long _ids;

    internal CommandContext(long? unixMs, UInt128 session, long index)
    {
        _unixMs = unixMs;
        _session = session;
        _index = index;
    }

#pragma warning disable RS0030 // The value comes from the log.
    /// <summary>
    /// When the command was proposed, in UTC and whole milliseconds. It comes from the proposing member's clock, so a later command may have an earlier time.
    /// </summary>
    /// <exception cref="InvalidOperationException">The first release that uses a context is not active yet.</exception>
    public DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds(UnixMs);
#pragma warning restore RS0030

    /// <summary>See <see cref="Capabilities.Context"/>.</summary>
    internal bool IsActive => _unixMs is not null;

    internal static CommandContext Inactive { get; } = new(unixMs: null, session: 0, index: 0);

    private long UnixMs => _unixMs ?? throw new InvalidOperationException(
        "Commands have no time or ids until this release is active. Raise CodeVersion, and use the context only under that ActiveVersion");

    /// <summary>Returns a new version 7 UUID at each call. It is derived from the request's key, so do not use it as a secret.</summary>
    /// <inheritdoc cref="Now" path="/exception"/>
    public Guid NewId()
    {
        // Replays depend on every byte of this.
        Span<byte> seed = stackalloc byte[32];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        BinaryPrimitives.WriteUInt128BigEndian(seed, _session);
        BinaryPrimitives.WriteInt64LittleEndian(seed[16..], _index);
        BinaryPrimitives.WriteInt64LittleEndian(seed[24..], _ids++);
        SHA256.HashData(seed, hash);
        return RequestId.SessionAt(UnixMs, BinaryPrimitives.ReadUInt64LittleEndian(hash));
    }
}
