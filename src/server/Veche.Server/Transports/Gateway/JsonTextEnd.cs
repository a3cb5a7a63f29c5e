using System.Buffers;

namespace Veche.Server.Gateway;

/// <summary>Finds the end of a JSON object that comes in pieces, and looks at each byte once, however many pieces there are.</summary>
internal struct JsonTextEnd
{
    private static readonly SearchValues<byte> Marks = SearchValues.Create("{}[]\""u8);
    private int _depth;
    private bool _isInText;
    private bool _isEscaped;

    /// <summary>Takes the next part of a text that begins with a brace. Returns the place behind the last brace; 0 when it is not in this part.</summary>
    public int FindIn(ReadOnlySpan<byte> part)
    {
        int i = 0;
        while (i < part.Length)
        {
            if (_isEscaped)
            {
                _isEscaped = false;
                i++;
                continue;
            }

            int found = _isInText ? part[i..].IndexOfAny((byte)'"', (byte)'\\') : part[i..].IndexOfAny(Marks);
            if (found < 0)
            {
                return 0;
            }

            i += found + 1;
            switch (part[i - 1])
            {
                case (byte)'\\':
                    _isEscaped = true;
                    break;
                case (byte)'"':
                    _isInText = !_isInText;
                    break;
                case (byte)'{' or (byte)'[':
                    _depth++;
                    break;
                default:
                    if (--_depth <= 0)
                    {
                        return i;
                    }

                    break;
            }
        }

        return 0;
    }
}
