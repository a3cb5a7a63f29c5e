using Grpc.Core;
using Veche.Api;

namespace Veche.Server.Services;

/// <summary>Reads and writes what <see cref="MetadataNames"/> names. By index: that makes no objects, and every call is asked.</summary>
internal static class SemanticsHeaders
{
    /// <summary>What a client said under a name; several values with commas between them; null when it said nothing.</summary>
    public static string? Asked(this ServerCallContext context, string name)
    {
        string? said = null;
        Metadata headers = context.RequestHeaders;
        for (int i = 0; i < headers.Count; i++)
        {
            Metadata.Entry entry = headers[i];
            if (!entry.IsBinary && entry.Key == name)
            {
                said = said is null ? entry.Value : $"{said},{entry.Value}";
            }
        }

        return said;
    }

    /// <summary>True when the client used any of these words: only then is it answered in them, so that etcd's clients are answered as fast as ever.</summary>
    public static bool SpeaksVeche(this ServerCallContext context)
    {
        Metadata headers = context.RequestHeaders;
        for (int i = 0; i < headers.Count; i++)
        {
            Metadata.Entry entry = headers[i];
            if (entry.Key.StartsWith(MetadataNames.Prefix, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Says something beside the reply.</summary>
    public static void Say(this ServerCallContext context, string name, string value) => context.ResponseTrailers.Add(name, value);
}
