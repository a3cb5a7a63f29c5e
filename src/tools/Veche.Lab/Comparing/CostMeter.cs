using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Lab.Systems;
using Veche.Lab.Worlds;

namespace Veche.Lab.Comparing;

/// <summary>
/// Measures what a write waits for, without knowing the protocol: once messages take long and syncs no time, once the other way round, and once some
/// disks are slow.
/// </summary>
internal static class CostMeter
{
    private const long Millisecond = 1_000_000;
    private const long Second = 1_000 * Millisecond;

    /// <summary>By then every system serves.</summary>
    private const long BeginNs = 15 * Second;

    /// <summary>No multiple of any heartbeat, so that writes do not always meet one.</summary>
    private const long BetweenNs = 737 * Millisecond;

    private const int Writes = 15;
    private const long DelayMs = 10;
    private const long SyncMs = 10;
    private const long SlowDiskMs = 150;

    /// <summary>Measures a system as it is set.</summary>
    public static Cost Measure(LabSystem system, SettingValues settings, int servers = 3) =>
        Measure(new ComparedSystem(system, Variation.Of(string.Empty), settings) { Topology = new Topology(servers) });

    /// <summary>Measures a row of the comparison.</summary>
    public static Cost Measure(ComparedSystem row)
    {
        (double messages, double delayNs) = Median(row, Conditions.Fixed(DelayMs * 1000, 0), []);
        (_, double syncNs) = Median(row, Conditions.Fixed(1, SyncMs * 1000), []);
        return new Cost(messages, Math.Round(delayNs / (2 * DelayMs * Millisecond), 1), Math.Round(syncNs / (SyncMs * Millisecond), 1), Awaited(row, syncNs));
    }

    /// <summary>The median time of a write at the leader, with the row's round trip between data centres, in milliseconds.</summary>
    public static double LatencyMs(ComparedSystem row) => Median(row, row.Under("none", 1).Conditions, []).LatencyNs / Millisecond;

    private static int Awaited(ComparedSystem row, double usualNs)
    {
        int servers = row.Topology.Servers;
        for (int slow = servers; slow > 0; slow--)
        {
            if (Subsets(servers, slow).Any(sites => Median(row, Conditions.Fixed(1, SyncMs * 1000), sites).LatencyNs < usualNs + (SlowDiskMs * Millisecond / 2)))
            {
                return servers - slow;
            }
        }

        return servers;
    }

    /// <summary>Every choice of so many machines.</summary>
    private static IEnumerable<int[]> Subsets(int servers, int count) =>
        Enumerable.Range(0, 1 << servers)
            .Where(set => int.PopCount(set) == count)
            .Select(set => Enumerable.Range(1, servers).Where(site => (set & (1 << (site - 1))) != 0).ToArray());

    private static (double Messages, double LatencyNs) Median(ComparedSystem row, Conditions conditions, int[] slowDisks)
    {
        Deployment deployment = row.System.Deployed(row.Settings, row.Topology.Servers, row.Topology.DataCentres);
        var world = new LabWorld(1, deployment, conditions, trace: null);
        world.Begin();
        world.RunUntil(BeginNs);
        Process leader = world.Leader ?? world.Processes[world.Doors[0]];
        foreach (int site in slowDisks)
        {
            world.Sites[site].ExtraSyncNs = SlowDiskMs * Millisecond;
        }

        List<double> messages = [];
        List<double> latencies = [];
        (long AtNs, long Messages) asked = default;
        world.Asked = _ => asked = (world.NowNs, world.Network.Messages);
        world.Network.Answered = (_, answer) =>
        {
            if (answer.Kind == AnswerKind.Done)
            {
                // What leaves together with the answer is not waited for.
                messages.Add(Math.Max(0, world.EarlierMessages - asked.Messages));
                latencies.Add(world.NowNs - asked.AtNs);
            }
        };
        for (int i = 0; i < Writes; i++)
        {
            world.Clients[leader.Site.Number].Do(new Operation(Origin.Script, RequestKind.Write, $"k{i}", "v"), only: leader.Address);
            world.RunUntil(world.NowNs + BetweenNs);
        }

        return latencies.Count == 0 ? (double.NaN, double.PositiveInfinity) : (Middle(messages), Middle(latencies));
    }

    private static double Middle(List<double> values)
    {
        values.Sort();
        return values[values.Count / 2];
    }
}
