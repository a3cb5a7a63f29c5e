using System.Globalization;
using Veche.Client;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Promises;

/// <summary>Members with concerns from a command line, and the same concerns for the .NET client.</summary>
internal static class ConcernCluster
{
    /// <summary>m1 leads, and m3 is alone in its zone.</summary>
    public static async Task<TestCluster> StartAsync(params string[] flags)
    {
        ServerOptions given = ServerOptionsParser.Parse(flags, static _ => null);
        TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions
        {
            Members = 3,
            Configure = options => options with
            {
                Zone = options.Name == "m3" ? "west" : "east",
                Profiles = given.Profiles,
                PrefixProfiles = given.PrefixProfiles,
                WriteConcern = given.WriteConcern,
                ReadRules = given.ReadRules,
                LeaseClockDriftMs = given.LeaseClockDriftMs,
            },
        });
        await cluster.ElectAsync(cluster.Members[0]);
        await cluster.SettleAsync();
        return cluster;
    }

    /// <summary>Returns when all members have applied the whole log of one leader.</summary>
    public static Task SettleAsync(this TestCluster cluster) => UntilAsync(() => cluster.Leader is { Status: { } led } leader
        && cluster.Members.All(member => member.Status is { CanServe: true } status && status.AppliedIndex == led.LastIndex && status.Leader == leader.Id));

    public static WriteConcern WriteConcernOf(string text) => text.Split(':', '(', ')', '+') switch
    {
        [.., "applied"] => WriteConcernOf(text[..text.LastIndexOf('+')]).Applied,
        ["zones", string count] => WriteConcern.Zones(Number(count)),
        ["any", string count, string names, _] => WriteConcern.Any(Number(count), names.Split(',')),
        [[_]] => WriteConcern.Members(Number(text)),
        _ => new[] { WriteConcern.None, WriteConcern.Leader, WriteConcern.LeaderFsync, WriteConcern.MajorityMemory, WriteConcern.Majority, WriteConcern.All }
            .Single(concern => concern.Text == text),
    };

    public static ReadConcern ReadConcernOf(string text) => Server.Semantics.ReadConcern.Parse(text) is { Level: Server.Semantics.ReadLevel.Bounded } bounds
        ? ReadConcern.Bounded(bounds.MaxRevisions, bounds.MaxAgeMs * TimeSpan.FromMilliseconds(1))
        : new[] { ReadConcern.Linearizable, ReadConcern.Lease, ReadConcern.Session, ReadConcern.Causal, ReadConcern.Stale }.Single(one => one.Text == text);

    private static int Number(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);
}
