using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Veche.Replica;

/// <summary>
/// A typed command in the log: magic (4 bytes), session (16, big-endian), sequence (8), completed-below (8), the two session limits (4 each), the length
/// of the command's name (1), the name in UTF-8, and the serialized command. One without a name activates <see cref="Capabilities"/>. A negative sequence marks
/// a request under a string, whose hash takes the place of the session. A negated limit of sessions marks a time (8) after the name.
/// </summary>
internal readonly ref struct CommandEnvelope
{
    private const int NameOffset = 45;

    private readonly ReadOnlySpan<byte> _bytes;

    private CommandEnvelope(ReadOnlySpan<byte> bytes) => _bytes = bytes;

    public UInt128 Session => BinaryPrimitives.ReadUInt128BigEndian(_bytes[4..]);

    public long Sequence => BinaryPrimitives.ReadInt64LittleEndian(_bytes[20..]);

    public bool HasStringKey => Sequence < 0;

    public long CompletedBelow => BinaryPrimitives.ReadInt64LittleEndian(_bytes[28..]);

    public int MaxSessions => Math.Abs(BinaryPrimitives.ReadInt32LittleEndian(_bytes[36..]));

    /// <summary>When it was proposed; null unless <see cref="Capabilities.Context"/> was active then.</summary>
    public long? UnixMs => HasTime ? BinaryPrimitives.ReadInt64LittleEndian(Head[^sizeof(long)..]) : null;

    public int MaxBytes => BinaryPrimitives.ReadInt32LittleEndian(_bytes[40..]);

    public ReadOnlySpan<byte> Name => _bytes.Slice(NameOffset, _bytes[NameOffset - 1]);

    /// <summary>All but the payload.</summary>
    public ReadOnlySpan<byte> Head => _bytes[..HeadLength];

    public ReadOnlySpan<byte> Payload => _bytes[HeadLength..];

    private bool HasTime => BinaryPrimitives.ReadInt32LittleEndian(_bytes[36..]) < 0;

    private int HeadLength => NameOffset + _bytes[NameOffset - 1] + (HasTime ? sizeof(long) : 0);

    /// <summary>No JSON, UTF-8 text or protobuf message begins like this.</summary>
    private static ReadOnlySpan<byte> Magic => [0xFF, 0x56, 0xC3, 0x01];

    public static CommandBuffer Write(RequestId id, ResultRetention limits, ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, long? unixMs = null)
    {
        var buffer = new CommandBuffer(NameOffset + name.Length + (unixMs is null ? 0 : sizeof(long)) + payload.Length);
        Span<byte> bytes = buffer.Span;
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt128BigEndian(bytes[4..], RequestId.ToNumber(id.Session));
        BinaryPrimitives.WriteInt64LittleEndian(bytes[20..], id.Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[28..], id.CompletedBelow);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[36..], unixMs is null ? limits.MaxSessions : -limits.MaxSessions);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[40..], limits.MaxBytes);
        bytes[NameOffset - 1] = (byte)name.Length;
        name.CopyTo(bytes[NameOffset..]);
        if (unixMs is { } time)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes[(NameOffset + name.Length)..], time);
        }

        payload.CopyTo(bytes[^payload.Length..]);
        return buffer;
    }

    /// <summary>Stands for a string key. Equal hashes of different keys are as unlikely as equal UUIDs.</summary>
    public static RequestId IdOf(string key) =>
        new(new Guid(SHA256.HashData(MemoryMarshal.AsBytes(key.AsSpan())).AsSpan(0, 16)), Sequence: -1, CompletedBelow: -1);

    /// <summary>False for a command that was proposed as plain bytes.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out CommandEnvelope envelope)
    {
        envelope = new CommandEnvelope(bytes);
        return bytes.Length >= NameOffset && bytes.StartsWith(Magic) && bytes.Length >= envelope.HeadLength;
    }
}
