namespace Veche.ReportPage;

/// <summary>The page of <c>veche lab run --report</c>.</summary>
public sealed class LabReportTests(Browser browser) : IClassFixture<Browser>
{
    [Fact]
    public async Task A_report_of_the_laboratory_has_the_words_of_its_system_and_leads_to_the_loss()
    {
        string file = Path.Combine(browser.Directory, "kafka.html");
        await Veche.Run(Veche.Built, "lab", "run", "kafka", "--set", "acks=1", "--seeds", "1..10", "--report", file);
        await using OpenReport report = await browser.Open(file);
        await report.Screenshot("lab-kafka");
        Assert.StartsWith("Kafka, seed ", await report.Text("#name"), StringComparison.Ordinal);
        Assert.Equal("broker 1", await report.Text(".lane.member .name"));
        Assert.Equal("running", await report.Text(".lane[data-lane=controller] .state"));
        Assert.Equal(
            ["down", "follower · leader epoch 2", "leader · leader epoch 2"],
            (await report.Texts(".lane[data-lane^=broker] .state")).Order(StringComparer.Ordinal));
        Assert.Equal("acknowledged writes are lost", await report.Text("#violation-property"));

        await report.Click("#jump");
        await report.Screenshot("lab-kafka-loss");
        Assert.Equal("Violation", await report.Page.EvaluateFunctionAsync<string>("() => document.querySelector('.row[aria-selected=true]').dataset.kind"));
        Assert.Contains(await report.Rows(), static row => row.Contains("the power is gone; copies: none", StringComparison.Ordinal));
        report.AssertQuiet();
    }

    [Theory]
    [InlineData("kafka")]
    [InlineData("postgresql")]
    public async Task Seven_servers_are_legible_on_a_laptop(string system)
    {
        string file = Path.Combine(browser.Directory, $"{system}-seven.html");
        await Veche.Run(Veche.Built, "lab", "run", system, "--servers", "7", "--fault", "cut", "--seeds", "1", "--report", file);
        await using OpenReport report = await browser.Open(new Uri($"file://{file}"), 1366, 768);
        await report.Screenshot($"lab-seven-{system}");
        Assert.Equal(7, await report.Count(".lane.client"));
        Assert.NotEmpty(await report.Rows());
        Assert.Empty(await report.Clipped(".row .who, .row .what, .lane.member span"));
        Assert.True(
            await report.Page.EvaluateFunctionAsync<bool>("""
                () => document.querySelectorAll('.lane.member')[6].getBoundingClientRect().bottom
                  <= document.querySelector('#scroll').getBoundingClientRect().bottom
                """),
            "the seventh server is out of view");
        report.AssertQuiet();
    }

    [Theory]
    [InlineData("cassandra-lost-update", "not linearizable", "cassandra", "--set", "write.consistency=QUORUM", "--set", "read.consistency=QUORUM")]
    [InlineData("multi-paxos-gap", "the system never answers again", "multi-paxos", "--set", "fill-gaps=false")]
    public async Task A_finding_other_than_a_loss_is_a_violation_too(string fault, string finding, params string[] system)
    {
        string file = Path.Combine(browser.Directory, $"{fault}.html");
        await Veche.Run(Veche.Built, ["lab", "run", .. system, "--fault", fault, "--seeds", "1..3", "--report", file]);
        await using OpenReport report = await browser.Open(file);
        Assert.Equal(("violation", finding), (await report.Text("#verdict"), await report.Text("#violation-property")));
        report.AssertQuiet();
    }

    [Fact]
    public async Task Processes_beside_the_servers_are_named_too()
    {
        string file = Path.Combine(browser.Directory, "postgresql.html");
        await Veche.Run(Veche.Built, "lab", "run", "postgresql", "--fault", "storm", "--seeds", "3", "--report", file);
        await using OpenReport report = await browser.Open(file);
        await report.Screenshot("lab-postgresql");
        Assert.Equal(10, await report.Count(".lane.member"));
        Assert.Equal("running", await report.Text(".lane[data-lane='patroni 1'] .state"));
        Assert.Matches("^(primary|standby) · timeline [0-9]+$", await report.Text(".lane[data-lane='server 1'] .state"));
        Assert.Contains(await report.Rows(), static row => row.Contains("patroni 1 → patroni 2", StringComparison.Ordinal));
        report.AssertQuiet();
    }
}
