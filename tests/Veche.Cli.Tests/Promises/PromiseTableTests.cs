using System.Text.RegularExpressions;
using Veche.Client;

namespace Veche.Cli.Tests.Promises;

/// <summary>docs/semantics.md on real members. With VECHE_ALL_PROMISES set, the wide sample is the whole table.</summary>
public sealed partial class PromiseTableTests
{
    /// <summary>Each concern with each choice, and the incidents in turn.</summary>
    public static TheoryData<string, Choice, Incident> Wide =>
    [
        .. from row in Promise.All.Index()
           from choice in Enum.GetValues<Choice>()
           from incident in Enum.GetValues<Incident>()
           where Environment.GetEnvironmentVariable("VECHE_ALL_PROMISES") is not null || (row.Index + (int)choice) % 4 == (int)incident
           select (row.Item.Concern, choice, incident),
    ];

    [Theory]
    [InlineData("majority", Choice.Request, Incident.Cut)]
    [InlineData("all", Choice.Default, Incident.Cut)]
    [InlineData("all majority+applied", Choice.Prefix, Incident.Cut, Traits = ["Category", "Slow"])]
    [InlineData("majority+applied", Choice.Request, Incident.HandOver)]
    [InlineData("zones:2", Choice.Prefix, Incident.Kill, Traits = ["Category", "Slow"])]
    [InlineData("linearizable", Choice.Request, Incident.Cut)]
    [InlineData("session", Choice.Request, Incident.Lag)]
    [InlineData("session", Choice.Prefix, Incident.HandOver)]
    [InlineData("bounded:revisions=1,ms=60000", Choice.Default, Incident.Lag, Traits = ["Category", "Slow"])]
    public Task A_promise_holds_where_a_weaker_one_fails(string concern, Choice choice, Incident incident) => CheckAsync(concern, choice, incident);

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Wide))]
    public Task Every_promise_holds_where_a_weaker_one_fails(string concern, Choice choice, Incident incident) => CheckAsync(concern, choice, incident);

    [Fact]
    public void Every_concern_of_the_page_is_in_the_table()
    {
        string[] tested = [.. Promise.All.SelectMany(static promise => new[] { promise.Concern, promise.Weaker }).Select(static text => text.Split(':')[0])];
        MatchCollection rows = ConcernRow().Matches(File.ReadAllText(Path.Combine(Repository.Root, "docs", "semantics.md")));
        Assert.NotEmpty(rows);
        Assert.Empty(rows.Select(static row => row.Groups[1].Value).Except(tested));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task No_concern_fails_in_100_hand_overs()
    {
        await using TestCluster cluster = await ConcernCluster.StartAsync("--veche-prefix-profile=both/=all;both/=critical");
        Task handingOver = HandOverAsync();
        await Task.WhenAll(cluster.Members.Select(CallAsync).Append(handingOver));

        async Task HandOverAsync()
        {
            for (int i = 1; i <= 100; i++)
            {
                await cluster.ElectAsync(cluster.Members[i % 3]);
                await cluster.Client.PutAsync("both/", "v");
            }
        }

        async Task CallAsync(TestMember member)
        {
            using var client = new VecheClient(Clusters.ClientOptions(member.Endpoint));
            await Task.WhenAll(Promise.All.Where(static promise => !promise.IsRead).Select(async promise =>
            {
                bool isByPrefix = promise.Concern.Contains(' ', StringComparison.Ordinal);
                string key = $"{(isByPrefix ? "both" : "one")}/{member.Name}/{promise.Concern}";
                var settings = new CallSettings { WriteConcern = isByPrefix ? null : ConcernCluster.WriteConcernOf(promise.Concern) };
                for (int count = 1; !handingOver.IsCompleted; count++)
                {
                    await client.PutAsync(key, "v", settings: settings);
                    long version = (await client.GetAsync(key))?.Version ?? 0;
                    Assert.InRange(version, promise.IsEarly ? 0 : count, count);
                }
            }));
        }
    }

    private static async Task CheckAsync(string concern, Choice choice, Incident incident)
    {
        Promise promise = Promise.All.Single(row => row.Concern == concern);
        var control = new Trial(promise, choice, incident, isControl: true);
        Dictionary<Call, string>[] violations = await Task.WhenAll(new Trial(promise, choice, incident, isControl: false).RunAsync(), control.RunAsync());
        Assert.True(violations[0].Count == 0, string.Join('\n', violations[0].Values));
        Assert.Empty(control.Calls.Except(violations[1].Keys));
    }

    [GeneratedRegex(@"^\| `([a-z+-]+)[`:]", RegexOptions.Multiline)]
    private static partial Regex ConcernRow();
}
