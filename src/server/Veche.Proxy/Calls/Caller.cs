using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Calls;

/// <summary>
/// What a member has to know of whoever opens a stream: the token, and what is asked of the cluster. Clients that are the same in this share streams.
/// </summary>
internal sealed record Caller(string Key, Metadata Headers, bool RequiresLeader)
{
    public static Caller Of(ServerCallContext context)
    {
        // The member sees a shared stream, and cannot answer this client.
        MetadataCheck.Run(context);
        var headers = new Metadata();
        foreach (Metadata.Entry entry in context.RequestHeaders.Where(static entry => Matters(entry.Key)))
        {
            headers.Add(entry);
        }

        IEnumerable<string> said = headers.Select(static entry => $"{entry.Key}={(entry.IsBinary ? Convert.ToBase64String(entry.ValueBytes) : entry.Value)}");
        return new Caller(string.Join('\n', said.Order(StringComparer.Ordinal)), headers, headers.GetValue("hasleader") == "true");
    }

    public bool Equals(Caller? other) => other is not null && other.Key == Key;

    public override int GetHashCode() => Key.GetHashCode(StringComparison.Ordinal);

    private static bool Matters(string name) =>
        name is "token" or "authorization" or "hasleader" || name.StartsWith(MetadataNames.Prefix, StringComparison.Ordinal);
}
