namespace Veche.Api;

/// <summary>
/// Takes fields 1 to 15 of a protobuf message, in the order in which the caller expects them. It leaves any other field, and a damaged one, where it is: the
/// caller has understood the message only when <see cref="IsAtEnd"/>.
/// </summary>
internal ref struct FieldReader(ReadOnlySpan<byte> message)
{
    private const int LengthDelimited = 2;
    private const int MostNumberBytes = 10;

    private ReadOnlySpan<byte> _rest = message;

    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>0 when the field is not the next.</summary>
    public long Number(int field) => TryNumber(field, out long number) ? number : 0;

    /// <summary>Empty when the field is not the next.</summary>
    public ReadOnlySpan<byte> Bytes(int field) => TryBytes(field, out ReadOnlySpan<byte> bytes) ? bytes : default;

    public bool TryNumber(int field, out long number)
    {
        int taken = Peek(field << 3, out number);
        _rest = _rest[taken..];
        return taken > 0;
    }

    public bool TryBytes(int field, out ReadOnlySpan<byte> bytes)
    {
        int taken = Peek((field << 3) | LengthDelimited, out long length);
        if (taken == 0 || length < 0 || length > _rest.Length - taken)
        {
            bytes = default;
            return false;
        }

        bytes = _rest.Slice(taken, (int)length);
        _rest = _rest[(taken + (int)length)..];
        return true;
    }

    /// <summary>The length of a tag and the varint behind it; 0 when they are not what comes next.</summary>
    private readonly int Peek(int tag, out long number)
    {
        number = 0;
        if (_rest.IsEmpty || _rest[0] != tag)
        {
            return 0;
        }

        for (int i = 1; i < _rest.Length && i <= MostNumberBytes; i++)
        {
            number |= (long)(_rest[i] & 0x7f) << (7 * (i - 1));
            if (_rest[i] < 0x80)
            {
                return i + 1;
            }
        }

        return 0;
    }
}
