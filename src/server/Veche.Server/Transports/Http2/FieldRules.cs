using System.Buffers;
using System.Globalization;

namespace Veche.Server.Http2;

/// <summary>
/// What makes a request malformed (RFC 9113, 8.1.1). That is a stream error. Kestrel would close the connection for most of these, so they never reach it.
/// </summary>
internal static class FieldRules
{
    /// <summary>The characters of a token (RFC 9110, 5.6.2), without upper case.</summary>
    private static readonly SearchValues<byte> NameBytes = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~"u8);

    [Flags]
    private enum PseudoHeaders
    {
        None = 0,
        Method = 1,
        Scheme = 2,
        Path = 4,
        Authority = 8,
        Required = Method | Scheme | Path,
    }

    /// <summary>Checks the header section of a request; null when it is well-formed.</summary>
    public static Violation? CheckHeaders(ReadOnlySpan<HeaderField> fields)
    {
        PseudoHeaders seen = PseudoHeaders.None;
        for (; fields is [{ IsPseudo: true } field, ..]; fields = fields[1..])
        {
            PseudoHeaders kind = KindOf(field);
            if (CheckPseudo(field, kind, seen) is { } violation)
            {
                return violation;
            }

            seen |= kind;
        }

        return CheckRegular(fields, Violation.LatePseudoHeader) ?? (seen.HasFlag(PseudoHeaders.Required) ? null : Violation.MissingPseudoHeader);
    }

    /// <summary>Checks the trailer section of a request; null when it is well-formed.</summary>
    public static Violation? CheckTrailers(ReadOnlySpan<HeaderField> fields) => CheckRegular(fields, Violation.PseudoHeaderInTrailers);

    private static PseudoHeaders KindOf(HeaderField field) => field.NameText switch
    {
        ":method" => PseudoHeaders.Method,
        ":scheme" => PseudoHeaders.Scheme,
        ":path" => PseudoHeaders.Path,
        ":authority" => PseudoHeaders.Authority,
        _ => PseudoHeaders.None,
    };

    private static Violation? CheckPseudo(HeaderField field, PseudoHeaders kind, PseudoHeaders seen) => kind switch
    {
        PseudoHeaders.None => Violation.UnknownPseudoHeader,
        _ when seen.HasFlag(kind) => Violation.RepeatedPseudoHeader,
        not PseudoHeaders.Authority when field.Value.Length == 0 => Violation.MissingPseudoHeader,
        _ => IsValidValue(field) ? null : Violation.InvalidFieldValue,
    };

    private static Violation? CheckRegular(ReadOnlySpan<HeaderField> fields, Violation forPseudoHeader)
    {
        bool hasLength = false;
        foreach (HeaderField field in fields)
        {
            if ((field.IsPseudo ? forPseudoHeader : CheckRegular(field)) is { } violation)
            {
                return violation;
            }

            if (field.NameText == "content-length")
            {
                if (hasLength || !long.TryParse(field.Value, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                {
                    return Violation.InvalidContentLength;
                }

                hasLength = true;
            }
        }

        return null;
    }

    private static Violation? CheckRegular(HeaderField field)
    {
        if (field.Name.Length == 0 || field.Name.AsSpan().ContainsAnyExcept(NameBytes))
        {
            return Violation.InvalidFieldName;
        }

        if (!IsValidValue(field))
        {
            return Violation.InvalidFieldValue;
        }

        // grpc-go lets keep-alive, upgrade and the like pass, and so does Kestrel.
        bool isOfConnection = field.NameText == "connection" || (field.NameText == "te" && field.ValueText != "trailers");
        return isOfConnection ? Violation.ConnectionSpecificField : null;
    }

    private static bool IsValidValue(HeaderField field) => !field.Value.AsSpan().ContainsAny((byte)'\0', (byte)'\r', (byte)'\n');
}
