using System.Globalization;
using Grpc.Core;
using Veche.Api;

namespace Veche.Client.Transport;

/// <summary>Writes and reads what <see cref="MetadataNames"/> names.</summary>
internal static class ReplyHeaders
{
    public static Metadata Of(CallSettings settings, bool isWrite, string? lastToken)
    {
        Metadata headers = [];
        if (isWrite)
        {
            Add(headers, MetadataNames.WriteConcern, settings.WriteConcern?.Text);
            Add(headers, MetadataNames.WriteTimeoutMs, settings.WriteTimeout is { } wait ? Number((long)wait.TotalMilliseconds) : null);
        }
        else
        {
            Add(headers, MetadataNames.ReadConcern, settings.ReadConcern?.Text);
            Add(headers, MetadataNames.After, settings.After);
            Add(headers, MetadataNames.After, lastToken);
        }

        return headers;
    }

    public static void InSession(Metadata headers, string session, long sequence)
    {
        headers.Add(MetadataNames.Session, session);
        headers.Add(MetadataNames.Sequence, Number(sequence));
    }

    /// <summary>What to ask with about a write in a session: known before it is made.</summary>
    public static string OutcomeInSession(string session, long sequence) => string.Create(CultureInfo.InvariantCulture, $"s1-{session}-{sequence:x}");

    public static ReplyInfo Read(Metadata trailers, ResponseHeader? header) => new(
        header?.Revision ?? 0,
        trailers.GetValue(MetadataNames.Reached),
        trailers.GetValue(MetadataNames.Token) ?? SeenRevision.TokenOf(header),
        long.TryParse(trailers.GetValue(MetadataNames.AgeMs), NumberStyles.None, CultureInfo.InvariantCulture, out long ms)
            ? TimeSpan.FromMilliseconds(ms)
            : null,
        MetadataCheck.WarningsOf(trailers));

    private static void Add(Metadata headers, string name, string? value)
    {
        if (value is not null)
        {
            headers.Add(name, value);
        }
    }

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}
