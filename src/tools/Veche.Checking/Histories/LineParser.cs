using System.Text;
using System.Text.Json;

namespace Veche.Checking.Histories;

/// <summary>Reads one event of a history, in JSON, and gives it to the builder.</summary>
internal sealed class LineParser(Symbols symbols, HistoryBuilder builder)
{
    /// <summary>U+00A0, which comes from web pages and text processors.</summary>
    public static ReadOnlySpan<byte> NoBreakSpace => "\u00a0"u8;

    public static JsonReaderOptions Strict => new() { MaxDepth = HistoryLimits.MaxDepth };

    private const EventType Unknown = (EventType)(-1);
    private const string Functions = "read, write, cas, get, put, append, txn, add, acquire or release";
    private readonly List<MicroOperation> _parts = [];
    private readonly List<int> _elements = [];

    public static HistoryFormatException NotJson(JsonException exception, ReadOnlySpan<byte> text, int line)
    {
        int at = (int)Math.Min(exception.BytePositionInLine ?? 0, text.Length);
        return new HistoryFormatException(line, text[at..].StartsWith(NoBreakSpace)
            ? $"has a no-break space at byte {at}, which only looks like a space; retype it"
            : $"is not one JSON object: {exception.Message.Split(" LineNumber:")[0].Split(" Path:")[0]} (byte {at})");
    }

    public void Add(ReadOnlySpan<byte> text, int line)
    {
        try
        {
            if (TryParseObject(text, line, out RecordedEvent parsed))
            {
                builder.Add(parsed);
            }
        }
        catch (JsonException exception)
        {
            throw NotJson(exception, text, line);
        }
        catch (InvalidOperationException)
        {
            throw new HistoryFormatException(line, "has text that is not UTF-8; save the file as UTF-8");
        }
    }

    /// <summary>False for an event of no client: Jepsen's nemesis writes into the same log.</summary>
    private bool TryParseObject(ReadOnlySpan<byte> text, int line, out RecordedEvent parsed)
    {
        parsed = new RecordedEvent { Line = line };
        var reader = new Utf8JsonReader(text, Strict);
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw new HistoryFormatException(
                line,
                reader.TokenType == JsonTokenType.StartArray
                    ? "is not a JSON object but a list; write each of its objects on a line of its own"
                    : "is not a JSON object");
        }

        bool hasType = false;
        bool hasProcess = false;
        bool isClient = true;
        bool hasUnknownKind = false;
        bool hasUnknownType = false;
        bool isValueParsed = false;
        string unknownType = string.Empty;
        string unknownKind = string.Empty;
        ReadOnlySpan<byte> value = default;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("type"u8))
            {
                reader.Read();
                hasUnknownType = !TryTypeOf(ref reader, out parsed.Type);
                unknownType = hasUnknownType ? Encoding.UTF8.GetString(reader.ValueSpan) : unknownType;
                hasType = true;
            }
            else if (reader.ValueTextEquals("f"u8))
            {
                reader.Read();
                parsed.Kind = KindOf(ref reader);
                hasUnknownKind = parsed.Kind is null && reader.TokenType != JsonTokenType.Null;
                unknownKind = hasUnknownKind ? Encoding.UTF8.GetString(reader.ValueSpan) : unknownKind;
                reader.Skip();
            }
            else if (reader.ValueTextEquals("process"u8))
            {
                reader.Read();
                isClient &= !(reader.TokenType == JsonTokenType.String && reader.ValueTextEquals("nemesis"u8));
                parsed.Process = Scalar(ref reader, line, "process");
                hasProcess = parsed.Process != Symbols.Null;
            }
            else if (reader.ValueTextEquals("key"u8))
            {
                reader.Read();
                parsed.Key = Scalar(ref reader, line, "key");
                parsed.HasKey = true;
            }
            else if (reader.ValueTextEquals("time"u8))
            {
                reader.Read();
                parsed.Time = TimeOf(ref reader, line);
            }
            else if (reader.ValueTextEquals("value"u8))
            {
                reader.Read();
                if (hasType && !hasUnknownType && parsed.Kind == OperationKind.Transaction && HasParts(reader))
                {
                    // Lists are long; most writers put the value where it can be read at once.
                    ParseValue(ref reader, false, OperationKind.Transaction, ref parsed);
                    isValueParsed = true;
                    continue;
                }

                int start = (int)reader.TokenStartIndex;
                reader.Skip();
                value = text[start..(int)reader.BytesConsumed];
            }
            else
            {
                reader.Skip();
            }
        }

        // What follows the object is an error that the reader finds here.
        while (reader.Read())
        {
        }

        if (!isClient)
        {
            return false;
        }

        var valueReader = new Utf8JsonReader(value.IsEmpty ? "null"u8 : value, Strict);
        valueReader.Read();

        // Elle needs no "f", and its examples with one client name no process.
        if (parsed.Kind is null && (parsed.Type == EventType.Invoke ? HasParts(valueReader) : builder.IsInTransaction(parsed.Process)))
        {
            parsed.Kind = OperationKind.Transaction;
        }

        if (!hasProcess && parsed.Kind != OperationKind.Transaction)
        {
            throw new HistoryFormatException(line, "has no \"process\"; name the client in every event");
        }

        if (!hasType)
        {
            throw new HistoryFormatException(line, "has no \"type\": invoke, ok, fail or info");
        }

        if (hasUnknownType)
        {
            throw new HistoryFormatException(line, $"has the unknown \"type\" '{unknownType}'; it is one of invoke, ok, fail and info");
        }

        if (hasUnknownKind)
        {
            throw new HistoryFormatException(line, $"has the unknown \"f\" '{unknownKind}', which no model has; a history can use {Functions}");
        }

        if (parsed.Type == EventType.Invoke && parsed.Kind is null)
        {
            throw new HistoryFormatException(line, $"has no \"f\": {Functions}");
        }

        if (!isValueParsed && parsed.Kind is { } kind)
        {
            ParseIndependentKey(ref valueReader, kind, ref parsed);
            ParseValue(ref valueReader, value.IsEmpty, kind, ref parsed);
        }

        return true;
    }

    private static bool TryTypeOf(ref Utf8JsonReader reader, out EventType type)
    {
        type = reader.TokenType != JsonTokenType.String ? Unknown
            : reader.ValueTextEquals("invoke"u8) ? EventType.Invoke
            : reader.ValueTextEquals("ok"u8) ? EventType.Ok
            : reader.ValueTextEquals("fail"u8) ? EventType.Fail
            : reader.ValueTextEquals("info"u8) ? EventType.Info
            : Unknown;
        return type != Unknown;
    }

    private static OperationKind? KindOf(ref Utf8JsonReader reader) => reader.TokenType != JsonTokenType.String ? null
        : reader.ValueTextEquals("read"u8) || reader.ValueTextEquals("get"u8) ? OperationKind.Read
        : reader.ValueTextEquals("write"u8) || reader.ValueTextEquals("put"u8) ? OperationKind.Write
        : reader.ValueTextEquals("cas"u8) ? OperationKind.CompareAndSet
        : reader.ValueTextEquals("append"u8) ? OperationKind.Append
        : reader.ValueTextEquals("txn"u8) ? OperationKind.Transaction
        : reader.ValueTextEquals("add"u8) ? OperationKind.Add
        : reader.ValueTextEquals("acquire"u8) ? OperationKind.Acquire
        : reader.ValueTextEquals("release"u8) ? OperationKind.Release
        : null;

    // This and the next method look ahead in a copy of the reader.
    private static bool HasParts(Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.StartArray && reader.Read() && reader.TokenType is JsonTokenType.StartArray or JsonTokenType.EndArray;

    /// <summary>How the value of a <c>[key, value]</c> pair begins; null when the reader is at no such pair.</summary>
    private static JsonTokenType? SecondOfPair(Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartArray || HasParts(reader) || !(reader.Read() && reader.TrySkip() && reader.Read()))
        {
            return null;
        }

        JsonTokenType second = reader.TokenType;
        return reader.TrySkip() && reader.Read() && reader.TokenType == JsonTokenType.EndArray ? second : null;
    }

    /// <summary>Takes the key of a pair and moves to its value. Only a call can tell: the result [1, 2] may as well be a list.</summary>
    private void ParseIndependentKey(ref Utf8JsonReader reader, OperationKind kind, ref RecordedEvent parsed)
    {
        parsed.IsIndependent = parsed.Key == Symbols.Null && (parsed.Type, kind) switch
        {
            (EventType.Invoke, OperationKind.Read) when !builder.IsIndependent => SecondOfPair(reader) == JsonTokenType.Null,
            (EventType.Invoke, OperationKind.CompareAndSet or OperationKind.Transaction) => SecondOfPair(reader) == JsonTokenType.StartArray,
            (EventType.Invoke, _) => SecondOfPair(reader) is not null,
            (EventType.Ok, OperationKind.Read or OperationKind.Transaction) => builder.IsIndependent,
            _ => false,
        };
        if (!parsed.IsIndependent)
        {
            return;
        }

        if (SecondOfPair(reader) is null)
        {
            throw new HistoryFormatException(parsed.Line, "has no key in its \"value\", unlike its invocation; write the result as [key, value]");
        }

        reader.Read();
        (parsed.Key, parsed.HasKey) = (Scalar(ref reader, parsed.Line, "key"), true);
        reader.Read();
    }

    // Tables with a gap somewhere write whole numbers as 1000.0, and the gap as null.
    private static long? TimeOf(ref Utf8JsonReader reader, int line) =>
        reader.TokenType == JsonTokenType.Null ? null
            : reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out long time) ? time
            : reader.TokenType == JsonTokenType.Number
                && reader.TryGetDecimal(out decimal number)
                && number == decimal.Truncate(number)
                && number is >= long.MinValue and <= long.MaxValue
                ? (long)number
            : throw new HistoryFormatException(line, "has a \"time\" that is not an integer number of nanoseconds");

    // Only a call says what is done, and only a good end says what was seen; a failure may hold any words.
    private void ParseValue(ref Utf8JsonReader reader, bool isMissing, OperationKind kind, ref RecordedEvent parsed)
    {
        bool isCall = parsed.Type == EventType.Invoke;
        bool isResult = parsed.Type == EventType.Ok;
        if (kind == OperationKind.Transaction && (isCall || isResult))
        {
            parsed.Parts = Parts(ref reader, parsed.Line, parsed.IsIndependent ? symbols.Show(parsed.Key) : null);
        }
        else if (kind == OperationKind.Read && isResult && reader.TokenType == JsonTokenType.StartArray)
        {
            parsed.Parts = [new MicroOperation(false, parsed.Key, Symbols.Null, Elements(ref reader, parsed.Line))];
        }
        else if (kind == OperationKind.Read && isResult)
        {
            parsed.Value = Scalar(ref reader, parsed.Line, "value");
        }
        else if (kind == OperationKind.CompareAndSet && isCall)
        {
            ParsePair(ref reader, ref parsed);
        }
        else if (kind is OperationKind.Write or OperationKind.Append or OperationKind.Add && isCall)
        {
            parsed.Value = !isMissing ? Scalar(ref reader, parsed.Line, "value") : throw new HistoryFormatException(parsed.Line, "has no \"value\" to write");
        }
        else
        {
            reader.Skip();
        }
    }

    private void ParsePair(ref Utf8JsonReader reader, ref RecordedEvent parsed)
    {
        const string Problem = "is a cas whose \"value\" is not [old, new]";
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            throw new HistoryFormatException(parsed.Line, Problem);
        }

        reader.Read();
        parsed.Expected = Scalar(ref reader, parsed.Line, Problem);
        reader.Read();
        parsed.Value = Scalar(ref reader, parsed.Line, Problem);
        if (!reader.Read() || reader.TokenType != JsonTokenType.EndArray)
        {
            throw new HistoryFormatException(parsed.Line, Problem);
        }
    }

    private MicroOperation[] Parts(ref Utf8JsonReader reader, int line, string? independentKey)
    {
        const string Problem = "is a txn whose \"value\" is not a list of [\"append\", key, value] and [\"r\", key, list]; "
            + "there is no model for transactions on registers";
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            throw new HistoryFormatException(line, Problem);
        }

        _parts.Clear();
        while (reader.Read() && reader.TokenType == JsonTokenType.StartArray)
        {
            reader.Read();
            bool isAppend = reader.TokenType == JsonTokenType.String && reader.ValueTextEquals("append"u8);
            if (!isAppend && !(reader.TokenType == JsonTokenType.String && (reader.ValueTextEquals("r"u8) || reader.ValueTextEquals("read"u8))))
            {
                throw new HistoryFormatException(line, Problem);
            }

            reader.Read();
            int key = Scalar(ref reader, line, Problem);
            key = independentKey is null ? key : symbols.Of($"{independentKey}/{symbols.Show(key)}");
            reader.Read();
            int value = Symbols.Null;
            int[]? elements = null;
            if (isAppend)
            {
                value = Scalar(ref reader, line, Problem);
            }
            else if (reader.TokenType == JsonTokenType.StartArray)
            {
                elements = Elements(ref reader, line);
            }
            else if (reader.TokenType != JsonTokenType.Null)
            {
                throw new HistoryFormatException(line, Problem);
            }

            if (!reader.Read() || reader.TokenType != JsonTokenType.EndArray)
            {
                throw new HistoryFormatException(line, Problem);
            }

            _parts.Add(new MicroOperation(isAppend, key, value, elements));
        }

        return reader.TokenType == JsonTokenType.EndArray ? [.. _parts] : throw new HistoryFormatException(line, Problem);
    }

    private int[] Elements(ref Utf8JsonReader reader, int line)
    {
        _elements.Clear();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            _elements.Add(Scalar(ref reader, line, "value"));
        }

        return [.. _elements];
    }

    private int Scalar(ref Utf8JsonReader reader, int line, string of) =>
        symbols.OfToken(ref reader)
        ?? throw new HistoryFormatException(
            line, of.Contains(' ', StringComparison.Ordinal) ? of : $"has a \"{of}\" that is not a string, number, true, false or null; no model has those");
}
