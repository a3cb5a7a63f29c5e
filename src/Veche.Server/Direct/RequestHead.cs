using System.Globalization;
using Grpc.Core;
using Veche.Server.Http2;

namespace Veche.Server.Direct;

/// <summary>What a client says before the body of a request, and whether that is what clients usually say. Clients repeat themselves: it is kept and used again.</summary>
internal sealed class RequestHead
{
    /// <summary>Most digits that gRPC allows for a timeout.</summary>
    private const int MostDigits = 8;

    /// <summary>More than clients usually have.</summary>
    private const int MostFields = 32;

    /// <summary>Kestrel judges longer headers, by its own limit.</summary>
    private const int MostBytes = 8 << 10;

    /// <summary>Longer ones are gRPC's: a timer does not reach much further.</summary>
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromDays(30);

    /// <param name="fields">The headers, in order.</param>
    /// <param name="calls">What is answered directly.</param>
    public RequestHead(HeaderField[] fields, DirectCalls calls)
    {
        Fields = fields;
        Method = fields.Length <= MostFields && fields.Sum(static field => field.Size) <= MostBytes && IsUsual(out string? path) ? calls.Find(path!) : null;
    }

    public HeaderField[] Fields { get; }

    /// <summary>What answers it directly; null when nothing does, or it is unusual in any way.</summary>
    public DirectMethod? Method { get; }

    /// <summary>How long the client waits; infinite when it does not say.</summary>
    public TimeSpan Timeout { get; private set; } = System.Threading.Timeout.InfiniteTimeSpan;

    /// <summary>How long the body will be; -1 when the client does not say.</summary>
    public long BodyBytes { get; private set; } = -1;

    public string Authority { get; private set; } = string.Empty;

    /// <summary>A request, and not what stands behind the body of one.</summary>
    public bool IsRequest => Array.Exists(Fields, static header => header.NameText == ":method");

    /// <summary>The headers that are not the protocol's own. Shared by all calls that began like this.</summary>
    public Metadata Metadata => field ??= MetadataOf(Fields);

    private static Metadata MetadataOf(HeaderField[] fields)
    {
        Metadata metadata = [];
        foreach (HeaderField field in fields.Where(static field => KindOf(field) == Kind.Said))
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
        "te" => field.ValueText == "trailers" ? Kind.OfTheProtocol : Kind.Unusual,
        "content-encoding" or "accept-encoding" or "grpc-encoding" or "grpc-accept-encoding" => Kind.OfTheProtocol,
        "host" or "cookie" or "expect" or "connection" or "keep-alive" or "proxy-connection" or "transfer-encoding" or "upgrade" => Kind.Unusual,
        _ => IsPlain(field) ? Kind.Said : Kind.Unusual,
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
            bool isRepeated = kind == Kind.Said
                ? Array.FindIndex(Fields, before => before.NameText == field.NameText) < i
                : kind != Kind.OfTheProtocol && (found & kind) != 0;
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
            case Kind.ContentLength:
                BodyBytes = int.TryParse(field.ValueText, NumberStyles.None, CultureInfo.InvariantCulture, out int bytes) ? bytes : -1;
                return BodyBytes >= 0;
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
        if (text.Length is < 2 or > MostDigits + 1 || !long.TryParse(text.AsSpan(0, text.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture, out long number))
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
        return timeout > TimeSpan.Zero && timeout <= LongestTimeout ? timeout : null;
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
        OfTheProtocol = 128,

        /// <summary>Something for the method.</summary>
        Said = 256,
        Unusual = 512,
        Needed = Method | Scheme | Path | ContentType,
    }
}
