using System.Globalization;

namespace Veche.Server.Tests.Limits;

/// <summary>Reads a member's <c>/metrics</c>.</summary>
internal static class MemberMetrics
{
    /// <summary>The sum of the series of a metric whose labels contain a text.</summary>
    public static async Task<long> SumAsync(VecheServer server, string name, string label = "")
    {
        using var http = new HttpClient();
        string[] series = [.. (await http.GetStringAsync(server.ClientAddresses[0] + "/metrics")).Split('\n')
            .Where(line => line.Split('{', ' ')[0] == name && line.Contains(label, StringComparison.Ordinal))];
        Assert.NotEmpty(series);
        return (long)series.Sum(static line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }

    /// <summary>With the call that asks.</summary>
    public static Task<long> HeldBytesAsync(VecheServer server) => SumAsync(server, "veche_client_memory_bytes");

    public static Task<long> ReachedAsync(VecheServer server, string limit) => SumAsync(server, "veche_client_limit_reached_total", $"\"{limit}\"");
}
