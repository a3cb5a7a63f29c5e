using Grpc.Core;

namespace Veche.Server.Standby.Etcd;

/// <summary>
/// Finds clients that call etcd without a gateway. etcd counts calls by the client version that they state, and gateways and standbys state
/// <see cref="Mark"/>. So any other count that grows is a direct client's. A stream that is already open does not show.
/// </summary>
internal static class DirectClients
{
    public const string MarkHeader = "client-api-version";
    public const string Mark = "veche-migration";
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(3);

    private const string Metric = "etcd_server_client_requests_total";

    public static Metadata Marked => [new(MarkHeader, Mark)];

    /// <summary>How many calls a member has had from direct clients; null when it does not count even the standby's own.</summary>
    public static long? Count(string metrics)
    {
        ILookup<bool, double> calls = MetricsText.Series(metrics, Metric)
            .ToLookup(static series => series.Labels.Contains($"\"{Mark}\"", StringComparison.Ordinal), static series => series.Value);
        return calls[true].Any() ? (long)calls[false].Sum() : null;
    }

    /// <param name="gateways">How many are registered.</param>
    /// <param name="members">How many members etcd has.</param>
    /// <param name="calls">For each endpoint, the direct calls within the window, or why they are unknown.</param>
    /// <param name="isAllowed">The operator accepts direct clients.</param>
    /// <returns>The warnings.</returns>
    /// <exception cref="SourceException">There are direct clients, or no gateway, and that is not allowed.</exception>
    public static List<string> Judge(int gateways, int members, IReadOnlyList<(string Url, long? Calls, string? Problem)> calls, bool isAllowed)
    {
        List<string> found = gateways == 0 ? ["no gateway is registered, so nothing holds etcd's clients"] : [];
        if (string.Join(", ", calls.Where(static at => at.Calls > 0).Select(static at => $"{at.Calls} at {at.Url}")) is { Length: > 0 } where)
        {
            found.Add($"within {Window.TotalSeconds} s, etcd had calls that did not come through a gateway ({where})");
        }

        if (found.Count > 0 && !isAllowed)
        {
            throw new SourceException(
                $"{string.Join("; ", found)}. After a cutover a direct client reads old data, and its deletions are lost. "
                + "Send every client through 'veche gateway start --standby', or accept that with --allow-direct-clients");
        }

        found.AddRange(calls.Where(static at => at.Calls is null).Select(static at => $"it is unknown whether {at.Url} has direct clients ({at.Problem})"));
        if (members > calls.Count)
        {
            found.Add($"etcd has {members} members and the source's endpoints name {calls.Count}; it is unknown whether the others have direct clients");
        }

        return found;
    }
}
