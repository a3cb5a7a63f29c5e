using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Cli.Members;
using Veche.Cli.Tests.Client;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Members;

/// <summary>One process. The part `recovery` of eng/conformance/kubernetes has whole clusters.</summary>
public sealed class RecoverTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory().FullName;
    private readonly string _peer = $"http://127.0.0.1:{TestPorts.Free()}";
    private readonly string _client = $"http://127.0.0.1:{TestPorts.Free()}";
    private readonly string _metrics = $"http://127.0.0.1:{TestPorts.Free()}";

    private string Data => Path.Combine(_home, "d");

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Each_generation_is_recovered_once_and_keeps_the_data_before_it()
    {
        string snapshot = Path.Combine(_home, "saved.db");
        string copy;
        long lastStart = 1_000_000_000;
        await using (VecheServer first = await StartAsync(0))
        {
            await AskAsync("put", "k", "saved");
            await AskAsync("snapshot", "save", snapshot);
            await AskAsync("put", "k", "later");
            copy = $"removed-{first.MemberId}";
        }

        (string[] Source, string Value)[] steps = [(["--survivor"], "later"), (["--snapshot", snapshot], "saved"), (["--copy", copy], "later")];
        foreach ((int index, (string[] source, string value)) in steps.Index())
        {
            Task<VecheServer> starting = StartAsync(index + 1);
            await AssertWaitsAsync();
            Assert.Equal(1, (await RecoverAsync("--snapshot", typeof(RecoverTests).Assembly.Location)).Code);
            Ended recovered = await RecoverAsync(source);
            long start = long.Parse((recovered.Output + recovered.Error).Split("starts at revision ")[1].Split(',')[0], provider: null);
            Assert.InRange(start, lastStart + 2, 1L << 53);
            lastStart = start;
            await using VecheServer server = await starting;
            Assert.Equal(value, await AskAsync("get", "k", "--print-value-only"));
            await AskAsync("put", "k", "last");
            Assert.Equal(4, (await RecoverAsync(source)).Code);
        }

        foreach (int generation in (int[])[3, 0])
        {
            await using VecheServer server = await StartAsync(generation);
            Assert.Equal("last", await AskAsync("get", "k", "--print-value-only"));
        }
    }

    [Theory]
    [InlineData(0, "existing")]
    [InlineData(1, "new")]
    public async Task A_process_that_may_found_no_cluster_is_alive_and_not_ready(int generation, string state)
    {
        using var stop = new CancellationTokenSource();
        Task<VecheServer> starting = VecheServer.StartAsync(Options(generation, state), NullLoggerFactory.Instance, stop.Token);
        await AssertWaitsAsync();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
    }

    [Theory]
    [InlineData]
    [InlineData("--survivor", "--archive")]
    [InlineData("--copy", "")]
    [InlineData("--survivor", "--to-revision", "5")]
    public async Task A_recovery_needs_exactly_one_source(params string[] source) => Assert.Equal(2, (await RecoverAsync(source)).Code);

    [Theory]
    [InlineData("+", false)]
    [InlineData("+++", false)]
    [InlineData("++-", false)]
    [InlineData("---", false)]
    [InlineData("+-+", true)]
    [InlineData("-+++", true)]
    [InlineData("-++++", false)]
    [InlineData("--+++", true)]
    public void A_rollback_waits_if_restarting_the_last_pod_costs_the_majority(string pods, bool waits) =>
        Assert.Equal(waits, HelmRollbackCommand.RestartCostsMajority([.. pods.Select(static pod => pod == '+')]));

    private ServerOptions Options(int generation, string state = "new") => ServerOptionsParser.Parse(
        [
            $"--data-dir={Data}", $"--listen-peer-urls={_peer}", $"--listen-client-urls={_client}", $"--listen-metrics-urls={_metrics}",
            "--veche-autopilot-size=1", $"--veche-autopilot-seeds={_peer}", "--veche-autopilot-insecure", $"--veche-autopilot-generation={generation}",
            $"--initial-cluster-state={state}",
        ],
        static _ => null);

    private async Task<VecheServer> StartAsync(int generation)
    {
        VecheServer server = await VecheServer.StartAsync(Options(generation), NullLoggerFactory.Instance);
        await server.Published;
        return server;
    }

    private Task<Ended> RecoverAsync(params string[] source) => Run.CommandAsync(["recover", "--data-dir", Data, .. source]);

    private async Task<string> AskAsync(params string[] command)
    {
        Ended ended = await Run.CommandAsync([.. command, "--endpoints", _client]);
        Assert.True(ended.Code == 0, ended.Error);
        return ended.Output.Trim();
    }

    private async Task AssertWaitsAsync()
    {
        using var http = new HttpClient { BaseAddress = new Uri(_metrics), Timeout = Timeout.InfiniteTimeSpan };
        await UntilAsync(async () => await Record.ExceptionAsync(() => http.GetStringAsync("/livez")) is null);
        foreach (string path in (string[])["/readyz", "/readyz/primary", "/readyz/linearizable_read", "/health"])
        {
            using HttpResponseMessage answer = await http.GetAsync(path);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        }
    }
}
