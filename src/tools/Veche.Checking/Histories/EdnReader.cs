using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;

namespace Veche.Checking.Histories;

/// <summary>
/// Translates one event at a time from EDN into the JSON that <see cref="LineParser"/> reads. It also accepts what Clojure prints beyond EDN,
/// such as <c>#object[...]</c> and regular expressions, because Jepsen stores exceptions in its events.
/// </summary>
internal sealed partial class EdnReader(HistoryInput input)
{
    private readonly List<byte> _json = [];
    private int _at;

    /// <summary>Consumes the blanks, comments, tags and discarded forms between events.</summary>
    public void SkipIgnored()
    {
        Next(0);
        Consume();
    }

    /// <summary>Consumes the map at which the input is.</summary>
    public ReadOnlySpan<byte> ReadMap()
    {
        _json.Clear();
        _json.Add((byte)'{');
        for (_at++; Next(1) != '}';)
        {
            int start = _json.Count;
            _json.AddRange(start > 1 ? ","u8 : []);
            int name = _json.Count;
            Form(1);
            bool isUsed = IsUsed(CollectionsMarshal.AsSpan(_json)[name..]);
            _json.Add((byte)':');
            Form(1);
            CollectionsMarshal.SetCount(_json, isUsed ? _json.Count : start);
        }

        _at++;
        Consume();
        _json.Add((byte)'}');
        return CollectionsMarshal.AsSpan(_json);
    }

    /// <summary>Reads the four columns of a log line. A fifth is an error text in no particular syntax.</summary>
    public ReadOnlySpan<byte> ReadColumns()
    {
        Column("{\"process\":"u8);
        Column(",\"type\":"u8);
        Column(",\"f\":"u8);
        Column(",\"value\":"u8);
        _json.Add((byte)'}');
        return CollectionsMarshal.AsSpan(_json);

        void Column(ReadOnlySpan<byte> name)
        {
            _json.AddRange(name);
            Form(1);
        }
    }

    // Not the time: Jepsen's checkers go by the order of the events, and equal times would hide a stale read from this one.
    private static bool IsUsed(ReadOnlySpan<byte> name) => name.SequenceEqual("\"process\""u8) || name.SequenceEqual("\"type\""u8)
        || name.SequenceEqual("\"f\""u8) || name.SequenceEqual("\"key\""u8) || name.SequenceEqual("\"value\""u8);

    [GeneratedRegex(@"^(?:\+(?!-))?(-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?)[NM]?$")]
    private static partial Regex Number();

    private void Consume()
    {
        input.Take(_at);
        _at = 0;
    }

    /// <summary>Moves to the next form or closing bracket, and returns its first byte.</summary>
    private int Next(int depth)
    {
        while (true)
        {
            _at = input.AfterBlanks(_at);
            switch (input[_at])
            {
                case ';':
                    while (input[_at] is not ('\n' or '\r' or HistoryInput.End))
                    {
                        _at++;
                    }

                    break;
                case '#' when input[_at + 1] == '_':
                    int kept = _json.Count;
                    _at += 2;
                    Form(Deeper(depth));
                    CollectionsMarshal.SetCount(_json, kept);
                    break;
                case '#' when input[_at + 1] is not ('{' or '#' or '\''):
                    Token();
                    break;
                case int first:
                    return first;
            }
        }
    }

    private void Form(int depth)
    {
        switch (Next(depth))
        {
            case HistoryInput.End:
                throw Incomplete();
            case ']' or ')' or '}':
                throw new HistoryFormatException(input.LineAt(_at), $"has an unexpected '{(char)input[_at]}'; add the value or bracket that is missing");
            case '[':
                Collection(']', depth);
                break;
            case '(':
                Collection(')', depth);
                break;
            case '#' when input[_at + 1] == '{':
                _at++;
                Collection('}', depth);
                break;
            case '{':
                // No model has maps as values, and their keys need not be strings.
                int kept = _json.Count;
                Collection('}', depth);
                CollectionsMarshal.SetCount(_json, kept);
                _json.AddRange("{}"u8);
                break;
            case '"':
                Quote(StringContent());
                break;
            default:
                Atom(Token());
                break;
        }
    }

    private void Collection(char close, int depth)
    {
        depth = Deeper(depth);
        _json.Add((byte)'[');
        for (_at++; Next(depth) != close;)
        {
            _json.AddRange(_json[^1] == '[' ? [] : ","u8);
            Form(depth);
        }

        _at++;
        _json.Add((byte)']');
    }

    private ReadOnlySpan<byte> StringContent()
    {
        int start = ++_at;
        while (input[_at] != '"')
        {
            _at += input[_at] switch { HistoryInput.End => throw Incomplete(), '\\' => 2, _ => 1 };
        }

        return input.Buffered[start.._at++];
    }

    private ReadOnlySpan<byte> Token()
    {
        int start = _at;
        _at += input[_at] == '\\' && input[_at + 1] != HistoryInput.End ? 2 : 1;
        while (input[_at] is not (HistoryInput.End or '[' or ']' or '(' or ')' or '{' or '}' or '"' or ';') && input.BlankAt(_at) == 0)
        {
            _at++;
        }

        return input.Buffered[start.._at];
    }

    private void Atom(ReadOnlySpan<byte> token)
    {
        bool isInteger = !token.ContainsAnyExceptInRange((byte)'0', (byte)'9') && (token[0] != '0' || token.Length == 1);

        // Clojure prints "..." for the rest of a long list. As a map it is refused, where a string would count as an element.
        ReadOnlySpan<byte> literal = token[0] == ':' ? []
            : isInteger || token.SequenceEqual("true"u8) || token.SequenceEqual("false"u8) ? token
            : token.SequenceEqual("nil"u8) ? "null"u8
            : token.SequenceEqual("..."u8) ? "{}"u8
            : Encoding.UTF8.GetBytes(Number().Match(Encoding.UTF8.GetString(token)).Groups[1].Value);
        _json.AddRange(literal);
        if (literal.IsEmpty)
        {
            Quote(token[0] == ':' ? token[1..] : token);
        }
    }

    // EDN's escapes are JSON's. Any other backslash, as in a regular expression, stands for itself.
    private void Quote(ReadOnlySpan<byte> text)
    {
        _json.Add((byte)'"');
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] == '\\' && i + 1 < text.Length && "\"\\bfnrtu"u8.Contains(text[i + 1]))
            {
                _json.AddRange(text.Slice(i++, 2));
            }
            else if (text[i] is < (byte)' ' or (byte)'\\')
            {
                _json.AddRange(Encoding.ASCII.GetBytes($"\\u{text[i]:x4}"));
            }
            else
            {
                _json.Add(text[i]);
            }
        }

        _json.Add((byte)'"');
    }

    private int Deeper(int depth) => depth < HistoryLimits.MaxDepth
        ? depth + 1
        : throw new HistoryFormatException(input.LineAt(_at), $"exceeds the maximum depth of {HistoryLimits.MaxDepth}; remove the nested value");

    private HistoryFormatException Incomplete() => HistoryFormatException.Incomplete(input.Line);
}
