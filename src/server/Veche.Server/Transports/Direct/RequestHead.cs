using System.Globalization;
using Grpc.Core;
using Veche.Server.Http2;
using Veche.Server.Limits;

namespace Veche.Server.Direct;

/// <summary>The headers of a request, and whether they allow a direct call. Immutable, because <see cref="RequestHeads"/> uses it again.</summary>
internal sealed class RequestHead
{
    /// <summary>Most digits that gRPC allows for a timeout.</summary>
    private const int MaxDigits = 8;

    /// <summary>A request with more fields falls back to Kestrel.</summary>
    private const int MaxDirectFields = 32;

    /// <summary>So does one with larger headers.</summary>
    private const int MaxDirectBytes = 8 << 10;

    /// <summary>So does one with a longer timeout: a timer does not reach much further.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(30);

    /// <param name="fields">The headers, in order.</param>
    /// <param name="isTooLarge">Some were left out, because they exceed SETTINGS_MAX_HEADER_LIST_SIZE.</param>
    /// <param name="calls">The methods that are answered directly; null for none.</param>
    public RequestHead(HeaderField[] fields, bool isTooLarge, DirectCalls? calls)
    {
        Fields = fields;
        IsTooLarge = isTooLarge;
        ListBytes = fields.Sum(static field => field.Size);
        Malformed = FieldRules.CheckHeaders(fields);
        if (Malformed is null && fields.Length <= MaxDirectFields && ListBytes <= MaxDirectBytes && IsUsual(out string? path))
        {
            // A stream cannot be handed over once it has begun.
            Method = calls?.Find(path!);
            Method = Method is DirectStream && Array.Exists(fields, static field => field is { NameText: "grpc-encoding", ValueText: not "identity" })
                ? null
                : Method;
        }

        BodyBytes = Malformed is null && Array.Find(fields, static field => field.NameText == "content-length") is { } length
            ? long.Parse(length.Value, CultureInfo.InvariantCulture)
            : null;
        ReadOnlySpan<char> target = Method?.Path ?? Array.Find(fields, static field => field.NameText == ":path")?.ValueText;
        Precedence = CallMemory.PrecedenceOf(target.IndexOf('?') is >= 0 and int query ? target[..query] : target);
        IsGrpc = Method is not null || Array.Exists(fields, static field =>
            field.NameText == "content-type" && field.ValueText.StartsWith(DirectAnswer.ContentType, StringComparison.OrdinalIgnoreCase));
    }

    public HeaderField[] Fields { get; }

    public bool IsTooLarge { get; }

    public Precedence Precedence { get; }

    /// <summary>The size as SETTINGS_MAX_HEADER_LIST_SIZE counts it.</summary>
    public int ListBytes { get; }

    /// <summary>About what the headers take in memory, as bytes and as strings.</summary>
    public int MemoryBytes => 3 * ListBytes;

    /// <summary>Why these are not the headers of a request; null when they are.</summary>
    public Violation? Malformed { get; }

    /// <summary>The content type is gRPC's, so the client expects a refusal as a gRPC status.</summary>
    public bool IsGrpc { get; }

    /// <summary>The method that answers directly; null when there is none, or the request is unusual in any way.</summary>
    public DirectMethod? Method { get; }

    /// <summary>How long the client waits; infinite when it does not say.</summary>
    public TimeSpan Timeout { get; private set; } = System.Threading.Timeout.InfiniteTimeSpan;

    /// <summary>How long the body will be; null when the client does not say.</summary>
    public long? BodyBytes { get; }

    public string Authority { get; private set; } = string.Empty;

    /// <summary>These are the headers of a request, not trailers.</summary>
    public bool IsRequest => Array.Exists(Fields, static header => header.NameText == ":method");

    /// <summary>The headers that are not the protocol's own. Shared by all calls that began like this.</summary>
    public Metadata Metadata => field ??= MetadataOf(Fields);

    private static Metadata MetadataOf(HeaderField[] fields)
    {
        Metadata metadata = [];
        foreach (HeaderField field in fields.Where(static field => KindOf(field) == Kind.Metadata))
        {
            if (field.NameText.EndsWith(Metadata.BinaryHeaderSuffix, StringComparison.Ordinal))
            {
                // Clients may leave out the padding.
                metadata.Add(field.NameText, Convert.FromBase64String(field.ValueText.PadRight((field.ValueText.Length + 3) / 4 * 4, '=')));
            }
            else
            {
                metadata.Add(field.NameText, field.ValueText);
            }
        }

        return metadata;
    }

    private static Kind KindOf(HeaderField field) => field.NameText switch
    {
        ":method" => field.ValueText == "POST" ? Kind.Method : Kind.Unusual,
        ":scheme" => field.ValueText is "http" or "https" ? Kind.Scheme : Kind.Unusual,
        ":path" => Kind.Path,
        ":authority" => Kind.Authority,
        "content-type" => field.ValueText == DirectAnswer.ContentType ? Kind.ContentType : Kind.Unusual,
        "content-length" => Kind.ContentLength,
        "grpc-timeout" => Kind.Timeout,
        "te" => field.ValueText == "trailers" ? Kind.Reserved : Kind.Unusual,
        "content-encoding" or "accept-encoding" or "grpc-encoding" or "grpc-accept-encoding" => Kind.Reserved,
        "host" or "cookie" or "expect" or "connection" or "keep-alive" or "proxy-connection" or "transfer-encoding" or "upgrade" => Kind.Unusual,
        _ => IsPlain(field) ? Kind.Metadata : Kind.Unusual,
    };

    /// <summary>A name in small letters, and a value of printable ones.</summary>
    private static bool IsPlain(HeaderField field) =>
        field.Name.Length > 0
        && !field.Name.AsSpan().ContainsAnyExceptInRange((byte)'!', (byte)'~')
        && !field.Name.AsSpan().ContainsAnyInRange((byte)'A', (byte)'Z')
        && !field.Name.Contains((byte)':')
        && !field.Value.AsSpan().ContainsAnyExceptInRange((byte)' ', (byte)'~');

    private bool IsUsual(out string? path)
    {
        path = null;
        Kind found = Kind.None;
        for (int i = 0; i < Fields.Length; i++)
        {
            HeaderField field = Fields[i];
            Kind kind = KindOf(field);
            bool isRepeated = kind == Kind.Metadata
                ? Array.FindIndex(Fields, before => before.NameText == field.NameText) < i
                : kind != Kind.Reserved && (found & kind) != 0;
            if (kind == Kind.Unusual || isRepeated || (kind < Kind.ContentType && found >= Kind.ContentType) || !Note(kind, field))
            {
                return false;
            }

            path = kind == Kind.Path ? field.ValueText : path;
            found |= kind;
        }

        return (found & Kind.Needed) == Kind.Needed;
    }

    private bool Note(Kind kind, HeaderField field)
    {
        switch (kind)
        {
            case Kind.Timeout:
                TimeSpan? timeout = ReadTimeout(field.ValueText);
                Timeout = timeout ?? Timeout;
                return timeout is not null;
            case Kind.Authority:
                Authority = field.ValueText;
                return true;
            default:
                return true;
        }
    }

    /// <summary>A number and a unit; null when that is nothing that a client could mean.</summary>
    private static TimeSpan? ReadTimeout(string text)
    {
        if (text.Length is < 2 or > MaxDigits + 1 || !long.TryParse(text.AsSpan(0, text.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture, out long number))
        {
            return null;
        }

        var timeout = TimeSpan.FromTicks(text[^1] switch
        {
            'H' => number * TimeSpan.TicksPerHour,
            'M' => number * TimeSpan.TicksPerMinute,
            'S' => number * TimeSpan.TicksPerSecond,
            'm' => number * TimeSpan.TicksPerMillisecond,
            'u' => number * TimeSpan.TicksPerMicrosecond,
            'n' => number / TimeSpan.NanosecondsPerTick,
            _ => 0,
        });
        return timeout > TimeSpan.Zero && timeout <= MaxTimeout ? timeout : null;
    }

    /// <summary>What a header is for. Those of HTTP/2 itself come before all others.</summary>
    [Flags]
    private enum Kind
    {
        None = 0,
        Method = 1,
        Scheme = 2,
        Path = 4,
        Authority = 8,
        ContentType = 16,
        ContentLength = 32,
        Timeout = 64,
        Reserved = 128,

        /// <summary>Custom metadata.</summary>
        Metadata = 256,
        Unusual = 512,
        Needed = Method | Scheme | Path | ContentType,
    }
}
