using System.Buffers;
using System.Buffers.Binary;

namespace Veche.Server.Http2;

/// <summary>The type of a frame (RFC 9113, 6).</summary>
internal enum FrameType : byte
{
    Data = 0,
    Headers = 1,
    Priority = 2,
    RstStream = 3,
    Settings = 4,
    PushPromise = 5,
    Ping = 6,
    GoAway = 7,
    WindowUpdate = 8,
    Continuation = 9,
}

/// <summary>A frame header (RFC 9113, 4.1).</summary>
internal readonly record struct Frame(int Length, FrameType Type, byte Flags, int StreamId)
{
    public const int HeaderBytes = 9;

    /// <summary>The initial SETTINGS_MAX_FRAME_SIZE. The member neither raises it nor sends larger frames.</summary>
    public const int MaxPayloadBytes = 16 << 10;

    /// <summary>A stream dependency and a weight.</summary>
    public const int PriorityBytes = 5;

    public const byte EndStream = 1;
    public const byte Ack = 1;
    public const byte EndHeaders = 4;
    public const byte Padded = 8;
    public const byte Priority = 0x20;

    /// <summary>The client connection preface (RFC 9113, 3.4).</summary>
    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    public bool EndsStream => (Flags & EndStream) != 0;

    public bool EndsHeaders => (Flags & EndHeaders) != 0;

    public bool IsAck => (Flags & Ack) != 0;

    /// <summary>A stream identifier or a window increment: 31 bits after a reserved one.</summary>
    public static int Read31Bits(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt32BigEndian(bytes) & int.MaxValue;

    public void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteInt32BigEndian(into, (Length << 8) | (int)Type);
        into[4] = Flags;
        BinaryPrimitives.WriteInt32BigEndian(into[5..], StreamId);
    }

    /// <summary>Reads the next frame; false when it is incomplete.</summary>
    /// <param name="buffer">The bytes received. It moves past the frame.</param>
    /// <param name="scratch">Holds a payload that spans segments.</param>
    /// <param name="frame">The header.</param>
    /// <param name="payload">The payload, valid until the next call.</param>
    /// <exception cref="Http2Exception">The frame is too large.</exception>
    public static bool TryRead(ref ReadOnlySequence<byte> buffer, ref byte[] scratch, out Frame frame, out ReadOnlySpan<byte> payload)
    {
        frame = default;
        payload = default;
        if (buffer.Length < HeaderBytes)
        {
            return false;
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        buffer.Slice(0, HeaderBytes).CopyTo(header);
        int lengthAndType = BinaryPrimitives.ReadInt32BigEndian(header);
        frame = new Frame(lengthAndType >>> 8, (FrameType)lengthAndType, header[4], Read31Bits(header[5..]));
        Violation.Require(frame.Length <= MaxPayloadBytes, Violation.FrameTooLarge);
        if (buffer.Length < HeaderBytes + frame.Length)
        {
            return false;
        }

        ReadOnlySequence<byte> rest = buffer.Slice(HeaderBytes, frame.Length);
        if (rest.IsSingleSegment)
        {
            payload = rest.FirstSpan;
        }
        else
        {
            if (scratch.Length < frame.Length)
            {
                scratch = new byte[frame.Length];
            }

            rest.CopyTo(scratch);
            payload = scratch.AsSpan(0, frame.Length);
        }

        buffer = buffer.Slice(HeaderBytes + frame.Length);
        return true;
    }

    /// <summary>Checks the rules that need no state: on which stream a frame may come, and how long it is.</summary>
    /// <exception cref="Http2Exception">It breaks one.</exception>
    public void Check()
    {
        switch (Type)
        {
            case FrameType.Data:
                Violation.Require(StreamId != 0, Violation.DataWithoutStream);
                break;
            case FrameType.Headers:
                Violation.Require(StreamId != 0, Violation.HeadersWithoutStream);
                Violation.Require(int.IsOddInteger(StreamId), Violation.EvenStreamId);
                break;
            case FrameType.Priority:
                Violation.Require(StreamId != 0, Violation.PriorityWithoutStream);
                break;
            case FrameType.RstStream:
                Violation.Require(StreamId != 0, Violation.ResetWithoutStream);
                Violation.Require(Length == sizeof(int), Violation.ResetLength);
                break;
            case FrameType.Settings:
                Violation.Require(StreamId == 0, Violation.SettingsOnStream);
                Violation.Require(!IsAck || Length == 0, Violation.SettingsAckWithPayload);
                Violation.Require(Length % Settings.EntryBytes == 0, Violation.SettingsLength);
                break;
            case FrameType.PushPromise:
                throw new Http2Exception(Violation.PushPromise);
            case FrameType.Ping:
                Violation.Require(StreamId == 0, Violation.PingOnStream);
                Violation.Require(Length == sizeof(long), Violation.PingLength);
                break;
            case FrameType.GoAway:
                Violation.Require(StreamId == 0, Violation.GoAwayOnStream);
                Violation.Require(Length >= 2 * sizeof(int), Violation.GoAwayLength);
                break;
            case FrameType.WindowUpdate:
                Violation.Require(Length == sizeof(int), Violation.WindowUpdateLength);
                break;
        }
    }

    /// <summary>The payload of DATA or HEADERS without padding and priority (RFC 9113, 6.1 and 6.2).</summary>
    /// <param name="payload">The whole payload.</param>
    /// <param name="dependency">The stream that HEADERS depends on; 0 for none.</param>
    /// <exception cref="Http2Exception">The padding does not fit.</exception>
    public ReadOnlySpan<byte> Content(ReadOnlySpan<byte> payload, out int dependency)
    {
        int padding = 0;
        if ((Flags & Padded) != 0)
        {
            Violation.Require(!payload.IsEmpty, Violation.PaddingTooLong);
            padding = payload[0];
            payload = payload[1..];
        }

        int priority = Type == FrameType.Headers && (Flags & Priority) != 0 ? PriorityBytes : 0;
        Violation.Require(payload.Length - priority >= padding, Violation.PaddingTooLong);
        dependency = priority > 0 ? Read31Bits(payload) : 0;
        return payload[priority..^padding];
    }
}
