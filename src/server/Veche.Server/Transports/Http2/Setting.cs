using System.Buffers.Binary;

namespace Veche.Server.Http2;

/// <summary>The identifier of a setting (RFC 9113, 6.5.2).</summary>
internal enum Setting : short
{
    HeaderTableSize = 1,
    EnablePush = 2,
    MaxConcurrentStreams = 3,
    InitialWindowSize = 4,
    MaxFrameSize = 5,
    MaxHeaderListSize = 6,
}

/// <summary>The payload of a SETTINGS frame (RFC 9113, 6.5.1), as far as it changes what the member sends.</summary>
/// <param name="InitialWindowSize">The last value of SETTINGS_INITIAL_WINDOW_SIZE, if there is one.</param>
/// <param name="HasHeaderTableSize">SETTINGS_HEADER_TABLE_SIZE is there.</param>
internal readonly record struct Settings(int? InitialWindowSize, bool HasHeaderTableSize)
{
    public const int EntryBytes = 6;

    private const int LargestMaxFrameSize = (1 << 24) - 1;

    public static void Write(Span<byte> into, Setting setting, int value)
    {
        BinaryPrimitives.WriteInt16BigEndian(into, (short)setting);
        BinaryPrimitives.WriteInt32BigEndian(into[2..], value);
    }

    /// <exception cref="Http2Exception">A value is out of range.</exception>
    public static Settings Read(ReadOnlySpan<byte> payload)
    {
        Settings settings = default;
        for (; !payload.IsEmpty; payload = payload[EntryBytes..])
        {
            uint value = BinaryPrimitives.ReadUInt32BigEndian(payload[2..]);
            switch ((Setting)BinaryPrimitives.ReadInt16BigEndian(payload))
            {
                case Setting.HeaderTableSize:
                    settings = settings with { HasHeaderTableSize = true };
                    break;
                case Setting.EnablePush:
                    Violation.Require(value <= 1, Violation.InvalidEnablePush);
                    break;
                case Setting.InitialWindowSize:
                    Violation.Require(value <= int.MaxValue, Violation.InvalidInitialWindow);
                    settings = settings with { InitialWindowSize = (int)value };
                    break;
                case Setting.MaxFrameSize:
                    Violation.Require(value is >= Frame.MaxPayloadBytes and <= LargestMaxFrameSize, Violation.InvalidMaxFrameSize);
                    break;
            }
        }

        return settings;
    }
}
