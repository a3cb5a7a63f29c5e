using Grpc.Core;

namespace Veche.Api;

/// <summary>Finds mistyped names in the metadata of a request. Ignoring one would give the caller less than it asked for.</summary>
internal static class MetadataCheck
{
    /// <summary>With <see cref="MaxWarnings"/>, bounds the size of the trailers.</summary>
    private const int MaxShownLength = 64;
    private const int MaxWarnings = 4;

    /// <summary>Two wrong letters make another word of a shorter name, as "version" of "session".</summary>
    private const int LongNameLength = 16;

    private static readonly string[] Guarantees =
    [
        MetadataNames.WriteConcern, MetadataNames.ReadConcern, MetadataNames.After, MetadataNames.WriteTimeoutMs, MetadataNames.Session, MetadataNames.Sequence,
    ];

    /// <summary>Whether a name may be meant for Veche. Allocates nothing.</summary>
    public static bool IsRelevant(string name) =>
        name.Contains("veche", StringComparison.OrdinalIgnoreCase) || name.EndsWith("concern", StringComparison.OrdinalIgnoreCase);

    /// <summary>Adds a warning to the trailers for an unknown name with Veche's prefix.</summary>
    /// <exception cref="RpcException">A name is nearly that of a guarantee.</exception>
    public static void Run(ServerCallContext context)
    {
        Metadata headers = context.RequestHeaders;
        int warnings = 0;
        for (int i = 0; i < headers.Count; i++)
        {
            string name = headers[i].Key;
            if (!IsRelevant(name) || name is MetadataNames.CanFailOver or MetadataNames.Login || Array.IndexOf(Guarantees, name) >= 0)
            {
                continue;
            }

            name = Sanitize(name[..Math.Min(name.Length, MaxShownLength)]);
            if (Meant(name) is { } meant)
            {
                throw new RpcException(new Status(StatusCode.InvalidArgument, $"veche: unknown header {name}; did you mean {meant}?"));
            }

            if (name.StartsWith(MetadataNames.Prefix, StringComparison.Ordinal) && warnings++ < MaxWarnings)
            {
                context.ResponseTrailers.Add(MetadataNames.Warning, $"unknown header {name} is ignored");
            }
        }
    }

    /// <summary>The name of an HTTP header in the letters that gRPC allows.</summary>
    public static string Sanitize(string name) =>
        new([.. name.Select(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' ? char.ToLowerInvariant(letter) : '_')]);

    /// <summary>All warnings of a reply; null for none.</summary>
    public static string? WarningsOf(Metadata trailers) => trailers.Get(MetadataNames.Warning) is null
        ? null
        : string.Join("; ", trailers.GetAll(MetadataNames.Warning).Select(static entry => entry.Value));

    private static string? Meant(string name)
    {
        string plain = name.Replace('_', '-');
        return plain switch
        {
            "veche-consistency" or "veche-read" or "read-concern" => MetadataNames.ReadConcern,
            "veche-concern" or "veche-write" or "write-concern" => MetadataNames.WriteConcern,
            "veche-token" => MetadataNames.After,
            "veche-write-timeout" or "veche-timeout-ms" => MetadataNames.WriteTimeoutMs,
            _ => Array.Find(Guarantees, known => plain.Contains(known, StringComparison.Ordinal)
                || Spelling.Distance(plain, known) <= (known.Length < LongNameLength ? 1 : 2)
                || plain.Order().SequenceEqual(known.Order())),
        };
    }
}
