using Veche.Server.Options;

namespace Veche.Server.Tests.Options;

/// <summary>Each rule has a command line that just passes, and one that just fails.</summary>
public sealed class LimitsOfSettingsTests
{
    private const string Pilot = "--veche-autopilot-size=3 --veche-autopilot-seeds=http://localhost:2380";
    private const string Discovers = "--discovery-endpoints=host:2379 --discovery-token=t";
    private const string Tls = "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://127.0.0.1:1 --cert-file=c --key-file=k";

    [Theory]
    [InlineData("--election-timeout=500 --heartbeat-interval=100", "--election-timeout=499 --heartbeat-interval=100", "five times")]
    [InlineData("--veche-leader-stall-ms=1000", "--veche-leader-stall-ms=999", "at least --election-timeout")]
    [InlineData("--veche-lease-clock-drift-ms=999", "--veche-lease-clock-drift-ms=1000", "must be less than")]
    [InlineData("--veche-read-concern=lease --veche-lease-clock-drift-ms=1", "--veche-read-concern=lease", "lease reads depend on clocks")]
    [InlineData("--heartbeat-interval=1e2", "--heartbeat-interval=100.5", "must be a number")]
    [InlineData("--heartbeat-interval=100ms", "--heartbeat-interval=0ms", "is a number from")]
    [InlineData("--veche-autopilot-size=9 --veche-autopilot-seeds=http://localhost:2380", "--veche-autopilot-seeds=http://localhost:2380", "needs --veche-")]
    [InlineData($"{Pilot} --veche-autopilot-replace-after=3s", $"{Pilot} --veche-autopilot-replace-after=2999ms", "three election timeouts")]
    [InlineData($"{Pilot} --veche-autopilot-replace-after=8760h", $"{Pilot} --veche-autopilot-replace-after=8761h", "to a year")]
    [InlineData("--veche-canary-interval=24h", "--veche-canary-interval=24h1s", "from 100ms to 24h")]
    [InlineData("--veche-canary-interval=0s", "--veche-canary-interval=never", "from 100ms to 24h")]
    [InlineData("--auto-compaction-retention=876000", "--auto-compaction-retention=876001", "at most 876000 hours")]
    [InlineData("--auto-compaction-retention=876000h", "--auto-compaction-retention=876000h1s", "at most 876000 hours")]
    [InlineData("--auto-compaction-retention=100ms", "--auto-compaction-retention=99ms", "number of hours or a duration")]
    [InlineData("--compact-hash-check-time=1ms", "--compact-hash-check-time=0s", "greater than 0")]
    [InlineData("--veche-zone=eu-west_1.a", "--veche-zone=eu/west", "up to 64 letters")]
    [InlineData("--veche-archive=a --veche-archive-key-file=k", "--veche-archive-key-file=k", "needs --veche-archive")]
    [InlineData("--cors=*,null", "--cors=any", "an origin looks like")]
    [InlineData("--listen-metrics-urls=http://127.0.0.1:1/", "--listen-metrics-urls=http://127.0.0.1:1/metrics", "without a path")]
    [InlineData("--listen-metrics-urls=http://127.0.0.1:80", "--listen-metrics-urls=http://[", "with scheme and port")]
    [InlineData("--initial-cluster=default=http://localhost:2380", "--initial-cluster==http://localhost:2380", "--initial-cluster has")]
    [InlineData("--initial-cluster=default=http://a:1 --initial-cluster-state=existing", "--initial-cluster=default=http://a:1", "must be the same")]
    [InlineData(Tls, "--cert-file=c", "must be set together")]
    [InlineData(Tls, "--key-file=k --auto-tls", "must be set together")]
    [InlineData($"{Tls} --trusted-ca-file=a --client-cert-auth", "--client-cert-auth", "need --cert-file")]
    [InlineData($"{Tls} --trusted-ca-file=a", $"{Tls} --client-cert-auth", "needs --trusted-ca-file")]
    [InlineData($"{Tls} --client-cert-file=c --client-key-file=k", $"{Tls} --client-key-file=k", "--client-key-file must be set together")]
    [InlineData("--discovery-srv=example.test --discovery-srv-name=a", "--discovery-srv-name=a", "needs --discovery-srv")]
    [InlineData($"{Discovers} --discovery-user=ann --discovery-password=“x”", $"{Discovers} --discovery-user=ann", "must be set together")]
    [InlineData($"{Discovers} --discovery-user=ann:x", $"{Discovers} --discovery-password=x", "must be set together")]
    [InlineData("--max-learners=2 --experimental-max-learners=2", "--max-learners=2 --experimental-max-learners=3", "the same setting")]
    [InlineData("-memory", "--", "is not a flag")]
    public void A_setting_is_accepted_up_to_its_limit(string accepted, string refused, string cause)
    {
        Assert.Null(Record.Exception(() => Parse(accepted)));
        Assert.Contains(cause, Assert.Throws<OptionException>(() => Parse(refused)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_zone_has_up_to_64_characters()
    {
        Assert.Equal(64, Parse($"--veche-zone={new string('z', 64)}").Zone.Length);
        Assert.Throws<OptionException>(() => Parse($"--veche-zone={new string('z', 65)}"));
    }

    [Theory]
    [InlineData("--name=a", "http")]
    [InlineData("--discovery-insecure-transport=false", "https")]
    [InlineData("--discovery-cacert=a", "https")]
    [InlineData("--discovery-cert=c --discovery-key=k", "https")]
    public void A_discovery_endpoint_without_a_scheme_gets_TLS_if_any_setting_asks_for_it(string flags, string scheme) =>
        Assert.Equal(new Uri($"{scheme}://host:2379"), Assert.Single(Parse($"{Discovers} {flags}").Discovery!.Endpoints));

    [Theory]
    [InlineData("")]
    [InlineData("---\n~\n")]
    [InlineData("client-transport-security:\ngrpc-keepalive-timeout: 0\n")]
    public void An_empty_file_or_section_and_a_zero_without_a_unit_are_accepted(string text) => Assert.Equal("default", ConfigurationFile.Parse(text).Name);

    private static ServerOptions Parse(string flags) => ServerOptionsParser.Parse(flags.Split(' '), static _ => null);
}
