using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Veche.Server.Semantics;

/// <summary>
/// One write that was rolled back: a line of a rollback file. Keys and values stand as text where they are text, so that a person can read them,
/// and in base64 where they are not.
/// </summary>
internal sealed record RollbackRecord
{
    /// <summary>The <see cref="Kind"/> of a line that is no write. Its value says which revisions a compaction had removed before the rollback.</summary>
    internal const string CompactedKind = "compacted";

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private static readonly RollbackJson Json = new(new JsonSerializerOptions
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
    });

    /// <summary>Where it was in the log; for a superseded primary, its revision.</summary>
    public required long Index { get; init; }

    /// <summary>The term of the leader that put it there; 0 for a superseded primary.</summary>
    public required long Term { get; init; }

    /// <summary>When it was rolled back on this member, by its clock.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The member whose client wrote it, or the superseded cluster, in hexadecimal.</summary>
    public required string Origin { get; init; }

    /// <summary>The user who asked for it. Null without authentication, and for a superseded primary, whose writes had been allowed.</summary>
    public string? User { get; init; }

    /// <summary>How it was to be acknowledged.</summary>
    public required string Concern { get; init; }

    /// <summary>Whether it had been: yes, no, or unknown to this member.</summary>
    public required string Acknowledged { get; init; }

    /// <summary>Whether it is gone: yes, or unknown, when a snapshot took the place of this member's log and may hold it.</summary>
    public required string Lost { get; init; }

    /// <summary>Why: <c>conflict</c> with another leader's entries, a <c>snapshot</c>, a <c>fork</c>, or the cluster was <c>superseded</c> by its standby.</summary>
    public required string Cause { get; init; }

    /// <summary>What it was: put, delete_range, txn, …</summary>
    public required string Kind { get; init; }

    /// <summary>The key, as text.</summary>
    public string? Key { get; init; }

    /// <summary>The key, where it is no text.</summary>
    public byte[]? KeyBase64 { get; init; }

    /// <summary>End of the range of a delete, as text.</summary>
    public string? RangeEnd { get; init; }

    /// <summary>The same, where it is no text.</summary>
    public byte[]? RangeEndBase64 { get; init; }

    /// <summary>The value of a put, as text.</summary>
    public string? Value { get; init; }

    /// <summary>The same, where it is no text.</summary>
    public byte[]? ValueBase64 { get; init; }

    /// <summary>The lease of a put.</summary>
    public long? Lease { get; init; }

    /// <summary>The key's mod_revision on this member when it was rolled back, 0 for none: what writing it again should find.</summary>
    public long? ModRevision { get; init; }

    /// <summary>The whole command, where it is neither a put nor a delete.</summary>
    public byte[]? CommandBase64 { get; init; }

    /// <summary>The key's bytes.</summary>
    [JsonIgnore]
    public byte[] KeyBytes => BytesOf(Key, KeyBase64);

    /// <summary>The range end's bytes; empty for a single key.</summary>
    [JsonIgnore]
    public byte[] RangeEndBytes => BytesOf(RangeEnd, RangeEndBase64);

    /// <summary>The value's bytes.</summary>
    [JsonIgnore]
    public byte[] ValueBytes => BytesOf(Value, ValueBase64);

    /// <summary>One line.</summary>
    public string ToLine() => JsonSerializer.Serialize(this, Json.RollbackRecord);

    /// <summary>Reads a rollback file.</summary>
    /// <exception cref="InvalidDataException">A line is none of these; the message says which.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static IReadOnlyList<RollbackRecord> ReadFile(string path)
    {
        if (Directory.Exists(path))
        {
            throw new IOException($"{path} is a directory. `veche rollback extract {path} FILE` makes a rollback file of a kept copy");
        }

        List<RollbackRecord> records = [];
        int number = 0;
        foreach (string line in LinesOf(path))
        {
            number++;
            if (string.IsNullOrWhiteSpace(line))
            {
                continue;
            }

            try
            {
                records.Add(JsonSerializer.Deserialize(line, Json.RollbackRecord) ?? throw new JsonException("nothing is there"));
            }
            catch (JsonException exception)
            {
                throw new InvalidDataException(
                    string.Create(CultureInfo.InvariantCulture, $"{path}, line {number} is not a line of a rollback file: {exception.Message}"), exception);
            }
        }

        return records;
    }

    /// <summary>UTF-8, or what a byte-order mark says. Other bytes must not become other values.</summary>
    private static IEnumerable<string> LinesOf(string path)
    {
        using var reader = new StreamReader(path, Strict);
        for (int number = 1; ; number++)
        {
            string? line;
            try
            {
                line = reader.ReadLine();
            }
            catch (DecoderFallbackException exception)
            {
                throw new InvalidDataException(
                    string.Create(CultureInfo.InvariantCulture, $"{path}, line {number} or one soon after it, has bytes that are not UTF-8; save it as UTF-8"),
                    exception);
            }

            if (line is null)
            {
                yield break;
            }

            yield return line;
        }
    }

    internal RollbackRecord WithChange(Api.KeyValue kv, bool isDeletion)
    {
        string? key = TextOf(kv.Key.Span);
        string? value = TextOf(kv.Value.Span);
        return this with
        {
            Kind = isDeletion ? "delete_range" : "put",
            Key = key,
            KeyBase64 = key is null ? kv.Key.ToByteArray() : null,
            Value = isDeletion ? null : value,
            ValueBase64 = value is null ? kv.Value.ToByteArray() : null,
            Lease = kv.Lease != 0 ? kv.Lease : null,
        };
    }

    /// <summary>Bytes as text where they are text without control characters; otherwise null.</summary>
    internal static string? TextOf(ReadOnlySpan<byte> bytes)
    {
        try
        {
            string text = Strict.GetString(bytes);
            return text.Any(char.IsControl) ? null : text;
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    private static byte[] BytesOf(string? text, byte[]? bytes) => text is not null ? Strict.GetBytes(text) : bytes ?? [];
}

/// <summary>How a line is written; made when this is compiled, without reflection.</summary>
[JsonSerializable(typeof(RollbackRecord))]
internal sealed partial class RollbackJson : JsonSerializerContext;
