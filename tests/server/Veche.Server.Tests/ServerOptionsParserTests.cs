using Veche.Server.Options;

namespace Veche.Server.Tests;

public sealed class ServerOptionsParserTests
{
    [Fact]
    public void Defaults_are_etcds()
    {
        ServerOptions options = Parse([]);
        Assert.Equal(
            ("default", "http://localhost:2379/", "http://localhost:2380/", 100, 1000),
            (
                options.Name,
                options.ListenClientUrls[0].ToString(),
                options.ListenPeerUrls[0].ToString(),
                options.HeartbeatIntervalMs,
                options.ElectionTimeoutMs));
    }

    [Theory]
    [InlineData("--name=x")]
    [InlineData("--name", "x")]
    [InlineData("-name", "x")]
    public void Flags_in_every_form(params string[] arguments) => Assert.Equal("x", Parse([.. arguments, "--initial-cluster", "x=http://localhost:2380"]).Name);

    [Fact]
    public void Flags_win_over_environment_and_that_over_the_file()
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, "name: file\nheartbeat-interval: 30\nelection-timeout: 900\nsnapshot-count: 5\n");
        Dictionary<string, string> environment = new() { ["ETCD_HEARTBEAT_INTERVAL"] = "20", ["VECHE_ELECTION_TIMEOUT"] = "800", ["ETCD_CONFIG_FILE"] = file };
        ServerOptions options = ServerOptionsParser.Parse(["--heartbeat-interval=10"], environment.GetValueOrDefault);
        Assert.Equal((10, 800, 5L, "file"), (options.HeartbeatIntervalMs, options.ElectionTimeoutMs, options.SnapshotCount, options.Name));
        File.Delete(file);
    }

    [Theory]
    [InlineData("0s", 0)]
    [InlineData("0", 0)]
    [InlineData("100ms", 0.1)]
    [InlineData("1h30m", 5400)]
    public void Intervals_are_durations_as_etcd_has_them_or_never(string text, double seconds)
    {
        ServerOptions options = Parse(["--state-hash-interval", text, "--veche-canary-interval", text]);
        Assert.Equal((TimeSpan.FromSeconds(seconds), TimeSpan.FromSeconds(seconds)), (options.StateHashInterval, options.CanaryInterval));
    }

    [Theory]
    [InlineData("unknown setting --data-dri; did you mean --data-dir?", "--data-dri=x")]
    [InlineData("unknown setting --zzzzzzzzz; 'veche serve --help' lists all settings", "--zzzzzzzzz=1")]
    [InlineData("--name needs a value: human-readable name of this member (default: default)", "--name")]
    [InlineData("'x' is not a flag; flags look like --name=value", "x")]
    [InlineData("--snapshot-count must be a number from 1 to 9223372036854775807, not 'many'", "--snapshot-count=many")]
    [InlineData(
        "--listen-client-urls has 'localhost:2379'; it should look like http://127.0.0.1:2379, with scheme and port and without a path",
        "--listen-client-urls=localhost:2379")]
    [InlineData("--initial-cluster does not name this member, 'default'; it has a, b", "--initial-cluster=a=http://h:1,b=http://h:2")]
    [InlineData("--election-timeout (100) should be at least five times --heartbeat-interval (50)", "--election-timeout=100", "--heartbeat-interval=50")]
    [InlineData(
        "--veche-leader-stall-ms (50) should be 0 or at least --election-timeout (1000): a leadership transfer would cost more than the stall",
        "--veche-leader-stall-ms=50")]
    [InlineData(
        "--veche-election-quorum and --veche-commit-quorum: of 1 voters, a quorum has 1 to 1: an election quorum of 2 and a commit quorum of 1 do not fit",
        "--veche-election-quorum=2")]
    [InlineData("--veche-zone must be up to 64 letters, digits, dots, dashes and underscores, not 'a:b'", "--veche-zone=a:b")]
    [InlineData("--witness needs a cluster that knows of it: name 'default' in --veche-initial-witnesses on every initial member, or add it to a running one (veche member add --witness) and give --initial-cluster-state existing", "--witness")]
    [InlineData(
        "--veche-initial-witnesses names this member, 'a': start it with --witness",
        "--name=a",
        "--initial-cluster=a=http://localhost:2380,b=http://h:2",
        "--veche-initial-witnesses=a")]
    [InlineData(
        "--veche-initial-witnesses names 'c', and --initial-cluster has a, b",
        "--name=a",
        "--initial-cluster=a=http://localhost:2380,b=http://h:2",
        "--veche-initial-witnesses=c")]
    [InlineData(
        "--veche-initial-witnesses: of 3 voters, 2 are witnesses, and a commit quorum of 2 could be witnesses alone, so a committed write could have no copy: have at most 1 of so many",
        "--name=a",
        "--initial-cluster=a=http://localhost:2380,b=http://h:2,c=http://h:3",
        "--veche-initial-witnesses=b,c")]
    [InlineData("--veche-initial-witnesses: of 1 voters, 1 is a witness, and a commit quorum of 1 could be a witness alone, so a committed write could have no copy: have at most 0 of so many", "--veche-initial-witnesses=default", "--witness")]
    [InlineData(
        "--force-new-cluster builds a cluster from one member's data, and a --witness has none; use a member with data",
        "--witness",
        "--force-new-cluster")]
    [InlineData("--state-hash-interval is a duration from 100ms to 24h, such as 10m, or 0s for never, not '99ms'", "--state-hash-interval=99ms")]
    [InlineData(
        "--experimental-watch-progress-notify-interval is a duration from 100ms to 24h, such as 10m, not '0s'",
        "--experimental-watch-progress-notify-interval=0s")]
    [InlineData("--initial-cluster-state must be one of new, existing, not 'old'", "--initial-cluster-state=old")]
    [InlineData(
        "--listen-metrics-urls has https: client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url",
        "--listen-metrics-urls=https://localhost:2381")]
    [InlineData(
        "--client-cert-auth and --trusted-ca-file need --cert-file and --key-file: without TLS no client is asked for a certificate",
        "--client-cert-auth",
        "--trusted-ca-file=ca.pem")]
    [InlineData(
        "--peer-client-cert-auth and --peer-trusted-ca-file need --peer-cert-file and --peer-key-file: without TLS no client is asked for a certificate",
        "--peer-trusted-ca-file=ca.pem")]
    [InlineData("--config-file needs the path of a file", "--config-file=")]
    [InlineData(
        "--listen-client-urls has 'http://localhost'; it should look like http://127.0.0.1:2379, with scheme and port and without a path",
        "--listen-client-urls=http://localhost")]
    [InlineData("--listen-client-urls has https, which needs --cert-file and --key-file", "--listen-client-urls=https://localhost:2379")]
    public void What_makes_no_sense_is_said_in_one_line(string message, params string[] arguments) =>
        Assert.Equal(message, Assert.Throws<OptionException>(() => Parse(arguments)).Message);

    [Theory]
    [InlineData("? [a, b]\n: c\n", "has a name that is not text, line 1")]
    [InlineData("listen-client-urls:\n - {a: b}\n", "'listen-client-urls' in", "should be a list of values, line 2")]
    [InlineData("client-transport-security:\n  ? [a]\n  : b\n", "has a name that is not text, line 2")]
    public void A_file_of_another_shape_is_said_in_one_line(string text, params string[] expected)
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, text);
        string message = Assert.Throws<OptionException>(() => Parse(["--config-file", file])).Message;
        Assert.All(expected, part => Assert.Contains(part, message, StringComparison.Ordinal));
        Assert.DoesNotContain("\n", message, StringComparison.Ordinal);
        File.Delete(file);
    }

    [Fact]
    public void Settings_of_the_transport_the_log_and_the_checks_are_bound()
    {
        ServerOptions options = Parse([
            "--cors=http://a,http://b", "--host-whitelist=h", "--metrics=extensive", "--log-format=json", "--log-outputs=stderr,/var/log/x",
            "--grpc-keepalive-min-time=1s", "--grpc-keepalive-interval=0s", "--grpc-keepalive-timeout=3s", "--socket-reuse-port", "--socket-reuse-address=true",
            "--listen-client-http-urls=http://localhost:1", "--experimental-corrupt-check-time=4h", "--experimental-compact-hash-check-time=5s",
            "--experimental-initial-corrupt-check", "--experimental-compact-hash-check-enabled", "--experimental-stop-grpc-service-on-defrag",
            "--experimental-bootstrap-defrag-threshold-megabytes=7", "--enable-pprof", "--wal-dir=/w"]);
        Assert.Equal(
            ("http://a http://b", "h", "stderr /var/log/x", "json", "/w"),
            (string.Join(' ', options.Cors), options.HostWhitelist.Single(), string.Join(' ', options.LogOutputs), options.LogFormat, options.WalDirectory));
        Assert.Equal(
            (1, 0, 3, 14400, 5),
            (
                options.GrpcKeepAliveMinTime.TotalSeconds,
                options.GrpcKeepAliveInterval.TotalSeconds,
                options.GrpcKeepAliveTimeout.TotalSeconds,
                options.CorruptCheckTime.TotalSeconds,
                options.CompactHashCheckTime.TotalSeconds));
        Assert.Equal((1, 7L), (options.ListenClientHttpUrls.Single().Port, options.BootstrapDefragThresholdMegabytes));
        Assert.True(
            options is {
                ExtensiveMetrics: true,
                SocketReusePort: true,
                SocketReuseAddress: true,
                InitialCorruptCheck: true,
                CompactHashCheckEnabled: true,
                StopGrpcServiceOnDefrag: true,
                EnablePprof: true });
        Assert.Equal(["enable-pprof", "grpc-keepalive-min-time", "socket-reuse-address"], options.Ignored);
    }

    [Fact]
    public void Allowed_names_are_lists_and_calls_may_have_a_certificate_of_their_own()
    {
        TlsFiles tls = Parse(["--peer-cert-file=c", "--peer-key-file=k", "--peer-trusted-ca-file=ca", "--peer-client-cert-file=cc", "--peer-client-key-file=ck",
            "--peer-cert-allowed-cn=a,b"]).PeerTls!;
        Assert.Equal(
            ("a b", "a", "cc", "ck", null),
            (string.Join(' ', tls.AllowedCommonNames), tls.AllowedCommonName, tls.ClientCertificateFile, tls.ClientKeyFile, tls.AllowedHostname));
        Assert.Equal(["c"], (tls with { AllowedCommonName = "c" }).AllowedCommonNames);
    }

    [Theory]
    [InlineData("unix:///run/Veche.sock")]
    [InlineData("unix://localhost:2379")]
    public void A_socket_file_may_be_listened_on(string url) => Assert.Equal(url, Urls.Plain(Parse(["--listen-client-urls", url]).ListenClientUrls.Single()));

    [Theory]
    [InlineData("http://10.0.0.1:80", 80)]
    [InlineData("http://[::1]:80", 80)]
    public void A_schemes_usual_port_may_be_asked_for(string url, int port) =>
        Assert.Equal(port, Parse(["--listen-client-urls", url]).ListenClientUrls[0].Port);

    [Fact]
    public void A_trusted_authority_means_certificates_are_required_as_in_etcd()
    {
        string[] files = ["--cert-file=c", "--key-file=k"];
        Assert.False(Parse(files).ClientTls!.RequireClientCertificate);
        Assert.True(Parse([.. files, "--trusted-ca-file=ca"]).ClientTls!.RequireClientCertificate);
        Assert.True(Parse([.. files, "--trusted-ca-file=ca", "--client-cert-auth=false"]).ClientTls!.RequireClientCertificate);
    }

    [Fact]
    public void Ids_are_etcds()
    {
        // What etcd prints for its default member.
        ClusterIdentity identity = ClusterIdentity.Of(Parse([]));
        Assert.Equal(("8e9e05c52164694d", 0xcdf818194e3a8c32), (identity.Self.ToString(), identity.ClusterId));
    }

    private static ServerOptions Parse(string[] arguments) => ServerOptionsParser.Parse(arguments, static _ => null);
}
