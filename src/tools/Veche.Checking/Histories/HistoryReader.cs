using System.Text.Json;

using System.Text;

namespace Veche.Checking.Histories;

/// <summary>Reads a history from JSON, EDN or a Jepsen log, as <c>docs/checking.md</c> describes them.</summary>
internal static class HistoryReader
{
    /// <summary>Reads until the end of a stream.</summary>
    /// <param name="source">UTF-8, or UTF-16 with a byte-order mark. Its first characters tell the format.</param>
    /// <param name="limits">How large it may be; null for <see cref="HistoryLimits.Default"/>.</param>
    /// <returns>The operations, paired and in order.</returns>
    /// <exception cref="HistoryFormatException">A line that cannot be read, is too long, or does not fit those before it.</exception>
    public static History Read(Stream source, HistoryLimits? limits = null)
    {
        limits ??= HistoryLimits.Default;

        // Latin-1 passes the bytes of a file without a mark through unchanged.
        using var text = new StreamReader(source, Encoding.Latin1, detectEncodingFromByteOrderMarks: true, bufferSize: 1 << 16, leaveOpen: true);
        var input = new HistoryInput(text, limits.MaxLineBytes);
        if (input[0] == 0 || input[1] == 0)
        {
            throw new HistoryFormatException(1, "is not text, or is UTF-16 without a byte-order mark; save the file as UTF-8");
        }

        var symbols = new Symbols();
        var builder = new HistoryBuilder(symbols, limits);
        var parser = new LineParser(symbols, builder);
        input.Take(input.AfterBlanks(0));
        int second = input.AfterBlanks(1);
        switch (input[0], input[second], input[input.AfterBlanks(second + 1)])
        {
            case (';' or '(' or '#', _, _) or ('[' or '{', ':' or ';' or '#', _) or ('[', '{', ':' or ';' or '#'):
                ReadSequence(input, parser, isEdn: true);
                break;
            case ('[', '{' or ']', _):
            case ('{', _, _) when input.LineAt(second) > input.Line:
                ReadSequence(input, parser, isEdn: false);
                break;
            case ('{' or HistoryInput.End, _, _):
                ReadJsonLines(input, parser);
                break;
            default:
                JepsenLog.Read(input, parser);
                break;
        }

        return builder.Build();
    }

    private static void ReadJsonLines(HistoryInput input, LineParser parser)
    {
        while (input[0] != HistoryInput.End)
        {
            int line = input.Line;
            if (TrimBlanks(input.TakeThrough("\n"u8)) is { IsEmpty: false } text)
            {
                parser.Add(text, line);
            }
        }
    }

    /// <summary>Events in any layout, with or without a list around them.</summary>
    private static void ReadSequence(HistoryInput input, LineParser parser, bool isEdn)
    {
        var edn = new EdnReader(input);
        int close = Next() switch { '[' => ']', '(' => ')', _ => HistoryInput.End };
        int bracketBytes = close == HistoryInput.End ? 0 : 1;
        input.Take(bracketBytes);
        for (int line = 0, inLine = 0; Next() != close;)
        {
            (line, inLine) = (input.Line, input.Line == line ? inLine + 1 : 1);
            try
            {
                ReadOnlySpan<byte> json = input[0] switch
                {
                    '{' => isEdn ? edn.ReadMap() : TakeObject(input),
                    HistoryInput.End => throw new HistoryFormatException(line, $"ends without '{(char)close}'; add it, unless the file was cut short"),
                    _ => throw new HistoryFormatException(line, "has text where an event should begin with '{'; remove it"),
                };
                parser.Add(json, line);
            }
            catch (HistoryFormatException exception) when (inLine > 1 && exception.Line == line)
            {
                throw new HistoryFormatException(line, $"event {inLine} of the line: {exception.Problem}");
            }
        }

        input.Take(bracketBytes);
        if (Next() != HistoryInput.End)
        {
            throw new HistoryFormatException(input.Line, "has text after the list of events; keep one history in a file");
        }

        int Next()
        {
            edn.SkipIgnored();
            return input[0];
        }
    }

    private static ReadOnlySpan<byte> TakeObject(HistoryInput input)
    {
        try
        {
            do
            {
                var reader = new Utf8JsonReader(input.Buffered, isFinalBlock: false, new JsonReaderState(LineParser.Strict));
                if (reader.Read() && reader.TrySkip())
                {
                    return input.Take((int)reader.BytesConsumed);
                }
            }
            while (input.ReadMore());
        }
        catch (JsonException exception)
        {
            for (int i = 0; i < exception.LineNumber; i++)
            {
                input.TakeThrough("\n"u8);
            }

            throw LineParser.NotJson(exception, input.Buffered, input.Line);
        }

        throw HistoryFormatException.Incomplete(input.Line);
    }

    /// <summary>No-break spaces too: at the ends of a line nobody sees them.</summary>
    private static ReadOnlySpan<byte> TrimBlanks(ReadOnlySpan<byte> text)
    {
        while (true)
        {
            ReadOnlySpan<byte> trimmed = text.Trim(" \t\r\n"u8);
            trimmed = trimmed.StartsWith(LineParser.NoBreakSpace) ? trimmed[LineParser.NoBreakSpace.Length..] : trimmed;
            trimmed = trimmed.EndsWith(LineParser.NoBreakSpace) ? trimmed[..^LineParser.NoBreakSpace.Length] : trimmed;
            if (trimmed.Length == text.Length)
            {
                return text;
            }

            text = trimmed;
        }
    }
}
