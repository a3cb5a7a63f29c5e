using System.Buffers;
using System.Buffers.Text;
using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Veche.Store;

namespace Veche.Server.Gateway;

/// <summary>
/// Reads messages from JSON in one pass, into the bytes that the member goes on with. Names may be those of the protos or in camel case, 64-bit numbers
/// come as texts or numbers and keep all their digits, bytes come in base64, and what is not known is passed over.
/// </summary>
internal static class JsonToMessage
{
    /// <summary>
    /// A transaction inside another is three levels deeper: its list, the operation, and itself. One more than may be is let through, to be refused with
    /// the reason.
    /// </summary>
    private const int MaxDepth = 3 * (RequestLimits.MaxNestedTransactions + 2);

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private static readonly JsonReaderOptions Options = new() { MaxDepth = MaxDepth };
    private static readonly ConcurrentDictionary<MessageDescriptor, Dictionary<string, FieldDescriptor>> Fields = new();

    /// <exception cref="RpcException">It is no such message.</exception>
    public static IMessage Read(in ReadOnlySequence<byte> json, MessageDescriptor descriptor)
    {
        try
        {
            var reader = new Utf8JsonReader(json, Options);
            reader.Read();
            return ReadMessage(ref reader, descriptor);
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or FormatException or OverflowException)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, exception.Message));
        }
    }

    private static IMessage ReadMessage(ref Utf8JsonReader reader, MessageDescriptor descriptor)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw new FormatException($"{descriptor.Name} must be a JSON object, not {reader.TokenType}");
        }

        IMessage message = descriptor.Parser.ParseFrom(ByteString.Empty);
        Dictionary<string, FieldDescriptor> fields = Fields.GetOrAdd(descriptor, static kind => FieldsOf(kind));
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            FieldDescriptor? field = fields.GetValueOrDefault(reader.GetString()!);
            reader.Read();
            if (field is null)
            {
                reader.Skip();
            }
            else if (reader.TokenType == JsonTokenType.Null)
            {
                // As if it were not there.
            }
            else if (field.IsRepeated)
            {
                ReadList(ref reader, field, (IList)field.Accessor.GetValue(message));
            }
            else
            {
                field.Accessor.SetValue(message, ReadValue(ref reader, field));
            }
        }

        return message;
    }

    private static Dictionary<string, FieldDescriptor> FieldsOf(MessageDescriptor kind)
    {
        var fields = new Dictionary<string, FieldDescriptor>(StringComparer.Ordinal);
        foreach (FieldDescriptor field in kind.Fields.InDeclarationOrder())
        {
            fields[field.JsonName] = field;
            fields[field.Name] = field;
        }

        return fields;
    }

    private static void ReadList(ref Utf8JsonReader reader, FieldDescriptor field, IList list)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            throw new FormatException($"{field.Name} must be a JSON array, not {reader.TokenType}");
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            list.Add(ReadValue(ref reader, field));
        }
    }

    private static object ReadValue(ref Utf8JsonReader reader, FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message => ReadMessage(ref reader, field.MessageType),
        FieldType.Bytes => UnsafeByteOperations.UnsafeWrap(ReadBytes(ref reader)),
        FieldType.String => Text(ref reader, field),
        FieldType.Bool => reader.GetBoolean(),
        FieldType.Int64 => reader.TokenType == JsonTokenType.String ? long.Parse(Text(ref reader, field), NumberStyles.AllowLeadingSign, Invariant)
            : reader.TryGetInt64(out long number) ? number
            : checked((long)Whole(ref reader)),
        FieldType.UInt64 or FieldType.Fixed64 => reader.TokenType == JsonTokenType.String ? ulong.Parse(Text(ref reader, field), NumberStyles.None, Invariant)
            : reader.TryGetUInt64(out ulong number) ? number
            : checked((ulong)Whole(ref reader)),
        FieldType.Int32 => reader.TokenType == JsonTokenType.String ? int.Parse(Text(ref reader, field), NumberStyles.AllowLeadingSign, Invariant)
            : checked((int)Whole(ref reader)),
        FieldType.UInt32 => reader.TokenType == JsonTokenType.String ? uint.Parse(Text(ref reader, field), NumberStyles.None, Invariant)
            : checked((uint)Whole(ref reader)),
        FieldType.Enum => reader.TokenType == JsonTokenType.Number ? checked((int)Whole(ref reader))
            : field.EnumType.FindValueByName(Text(ref reader, field))?.Number ?? throw new FormatException($"{reader.GetString()} is invalid for {field.Name}"),
        _ => throw new FormatException($"{field.Name} cannot be read from JSON"),
    };

    private static string Text(ref Utf8JsonReader reader, FieldDescriptor field) =>
        reader.TokenType == JsonTokenType.String ? reader.GetString()!
            : throw new FormatException($"{field.Name} must be a JSON string, not {reader.TokenType}");

    /// <summary>A whole number that was written with a point or an exponent.</summary>
    private static double Whole(ref Utf8JsonReader reader) =>
        reader.GetDouble() is var number && Math.Truncate(number) == number ? number : throw new FormatException($"{number} is not an integer");

    private static byte[] ReadBytes(ref Utf8JsonReader reader)
    {
        bool isInPieces = reader is { TokenType: JsonTokenType.String, HasValueSequence: true, ValueIsEscaped: false };
        if (isInPieces ? TryDecode(reader.ValueSequence, out byte[]? bytes) : reader.TryGetBytesFromBase64(out bytes))
        {
            return bytes;
        }

        // With escapes, in the alphabet of URLs, or without its end.
        string text = reader.GetString()!.Replace('-', '+').Replace('_', '/');
        return Convert.FromBase64String(text.PadRight((text.Length + 3) / 4 * 4, '='));
    }

    /// <summary>Decodes a text that lies in many pieces, without putting them together first.</summary>
    private static bool TryDecode(in ReadOnlySequence<byte> text, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out byte[]? bytes)
    {
        bytes = null;
        if (text.Length % 4 != 0 || text.Length > int.MaxValue)
        {
            return false;
        }

        byte[] room = new byte[text.Length / 4 * 3];
        int written = 0;
        long read = 0;
        Span<byte> group = stackalloc byte[4];
        int held = 0;
        foreach (ReadOnlyMemory<byte> part in text)
        {
            ReadOnlySpan<byte> rest = part.Span;
            if (held > 0)
            {
                int taken = Math.Min(4 - held, rest.Length);
                rest[..taken].CopyTo(group[held..]);
                rest = rest[taken..];
                held += taken;
                if (held < 4)
                {
                    continue;
                }

                held = 0;
                read += 4;
                if (!TryDecode(group, room, ref written, isLast: read == text.Length))
                {
                    return false;
                }
            }

            int whole = rest.Length / 4 * 4;
            read += whole;
            if (!TryDecode(rest[..whole], room, ref written, isLast: read == text.Length))
            {
                return false;
            }

            rest[whole..].CopyTo(group);
            held = rest.Length - whole;
        }

        bytes = written == room.Length ? room : room[..written];
        return true;
    }

    /// <summary>Only the last piece may end with less than three bytes for four letters.</summary>
    private static bool TryDecode(ReadOnlySpan<byte> text, byte[] room, ref int written, bool isLast)
    {
        bool isDecoded = Base64.DecodeFromUtf8(text, room.AsSpan(written), out int read, out int decoded) == OperationStatus.Done && read == text.Length;
        written += decoded;
        return isDecoded && (isLast || decoded == text.Length / 4 * 3);
    }
}
