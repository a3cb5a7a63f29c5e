using Veche.Server.Options;

namespace Veche.Server.Tests.Options;

/// <summary>Command lines and environments that other programs start etcd with.</summary>
public sealed class CommandLinesOfOthersTests
{
    private const string Kubeadm =
        "--advertise-client-urls=https://10.0.0.1:2379 --cert-file=/pki/server.crt --client-cert-auth=true --data-dir=/var/lib/etcd "
        + "--initial-advertise-peer-urls=https://10.0.0.1:2380 --initial-cluster=cp=https://10.0.0.1:2380 --key-file=/pki/server.key "
        + "--listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379 --listen-metrics-urls=http://127.0.0.1:2381 "
        + "--listen-peer-urls=https://10.0.0.1:2380 --name=cp --peer-cert-file=/pki/peer.crt --peer-client-cert-auth=true --peer-key-file=/pki/peer.key "
        + "--peer-trusted-ca-file=/pki/ca.crt --snapshot-count=10000 --trusted-ca-file=/pki/ca.crt ";

    private const string Talos =
        "--name=t --auto-tls=false --peer-auto-tls=false --data-dir=/var/lib/etcd --listen-peer-urls=https://0.0.0.0:2380 "
        + "--listen-client-urls=https://0.0.0.0:2379 --client-cert-auth=true --cert-file=c --key-file=k --trusted-ca-file=ca --peer-client-cert-auth=true "
        + "--peer-cert-file=pc --peer-key-file=pk --peer-trusted-ca-file=pca --initial-advertise-peer-urls=https://10.0.0.2:2380 "
        + "--advertise-client-urls=https://10.0.0.2:2379 --initial-cluster=t=https://10.0.0.2:2380 --initial-cluster-state=new --election-timeout=3000 "
        + "--experimental-compact-hash-check-enabled=true --experimental-initial-corrupt-check=true --experimental-watch-progress-notify-interval=5s";

    [Theory]
    [InlineData(Kubeadm + "--experimental-initial-corrupt-check=true --experimental-watch-progress-notify-interval=5s")]
    [InlineData(Kubeadm + "--feature-gates=InitialCorruptCheck=true --watch-progress-notify-interval=5s")]
    [InlineData(Kubeadm + "--feature-gates=InitialCorruptCheck=1,FastLeaseKeepAlive=false,PriorityRequest=true --watch-progress-notify-interval=5s")]
    [InlineData(Talos)]
    public void Those_of_Kubernetes_distributions_mean_what_they_say(string line)
    {
        ServerOptions options = Parse(line);
        Assert.Equal((5.0, true), (options.WatchProgressInterval.TotalSeconds, options.InitialCorruptCheck));
        Assert.Empty(options.Ignored);
        Assert.Empty(options.Warnings);
    }

    [Theory]
    [InlineData("--grpc-keepalive-interval=10s --proxy=off --proxy-dial-timeout=1 --max-wals=5 --v", "max-wals proxy proxy-dial-timeout v")]
    [InlineData(
        "--log-rotation-config-json={} --v2-deprecation=gone --experimental-warning-apply-duration=1s",
        "log-rotation-config-json v2-deprecation warning-apply-duration")]
    public void What_means_nothing_here_is_accepted_and_told(string line, string ignored) => Assert.Equal(ignored.Split(' '), Parse(line).Ignored);

    [Theory]
    [InlineData(
        "--corrupt-check-time=4h --experimental-corrupt-check-time=5h",
        "--corrupt-check-time and --experimental-corrupt-check-time are the same setting and have different values, '4h' and '5h'; give only one")]
    [InlineData(
        "--feature-gates=CompactHashCheck=false --experimental-compact-hash-check-enabled",
        "--experimental-compact-hash-check-enabled and CompactHashCheck in --feature-gates are the same setting and have different values; give only one")]
    [InlineData("--feature-gates=Flying=true", "--feature-gates has 'Flying=true'; it should look like CompactHashCheck=true and name one of AllAlpha, AllBeta, CompactHashCheck, FastLeaseKeepAlive, InitialCorruptCheck, LeaseCheckpoint, LeaseCheckpointPersist, PriorityRequest, SetMemberLocalAddr, StopGRPCServiceOnDefrag, TxnModeWriteWithSharedBuffer")]
    [InlineData("--proxy=on", "--proxy asks for etcd's v2 proxy, which is not supported; for the v3 API run 'etcd gateway' or 'etcd grpc-proxy'")]
    [InlineData(
        "--discovery-srv=example.test --initial-cluster=default=http://localhost:2380",
        "--initial-cluster and --discovery-srv are different ways to name the initial members; set only one")]
    [InlineData("--discovery-token=t", "--discovery-endpoints and --discovery-token must be set together")]
    [InlineData("--veche-force-new-cluster-although-others-run", "--veche-force-new-cluster-although-others-run needs --force-new-cluster")]
    public void What_does_not_fit_is_refused(string line, string message) => Assert.Equal(message, Assert.Throws<OptionException>(() => Parse(line)).Message);

    [Fact]
    public void A_setting_has_one_value_by_all_its_names()
    {
        Dictionary<string, string> environment = new() { ["ETCD_EXPERIMENTAL_MAX_LEARNERS"] = "2", ["ETCD_DEBUG"] = "true" };
        Assert.Equal((2, "debug"), (ServerOptionsParser.Parse([], environment).MaxLearners, ServerOptionsParser.Parse([], environment).LogLevel));
        Assert.Equal(3, ServerOptionsParser.Parse(["--max-learners=3"], environment).MaxLearners);
        Assert.True(Parse("--feature-gates=AllAlpha=true,CompactHashCheck=false") is { StopGrpcServiceOnDefrag: true, CompactHashCheckEnabled: false });
    }

    [Theory]
    [InlineData("FastLeaseKeepAlive=true", false)]
    [InlineData("PriorityRequest=true", true)]
    [InlineData("AllAlpha=t", true)]
    [InlineData("AllAlpha=true,PriorityRequest=0", false)]
    public void PriorityRequest_is_an_alpha_gate(string gates, bool isOn) => Assert.Equal(isOn, Parse($"--feature-gates={gates}").PriorityRequest);

    [Fact]
    public void Variables_that_are_no_settings_are_told_once()
    {
        Dictionary<string, string> environment = new()
        {
            ["ETCD_DATA_DRI"] = "x", ["ETCD_PORT_2379_TCP"] = "tcp://10.0.0.1:2379", ["ETCD_VERSION"] = "v3.5.0", ["ETCDCTL_API"] = "3",
            ["VECHE_ENDPOINTS"] = "a", ["PATH"] = "/",
        };
        Assert.Equal(
            ["ignoring unknown environment variables: ETCD_DATA_DRI (did you mean ETCD_DATA_DIR?), ETCD_PORT_2379_TCP"],
            ServerOptionsParser.Parse([], environment).Warnings);
    }

    [Fact]
    public void A_variable_that_lacks_the_settings_own_prefix_is_given_its_name() => Assert.Equal(
        ["ignoring unknown environment variables: VECHE_CACHE_BYTES (did you mean VECHE_VECHE_CACHE_BYTES?)"],
        ServerOptionsParser.Parse([], new Dictionary<string, string> { ["VECHE_CACHE_BYTES"] = "1" }).Warnings);

    private static ServerOptions Parse(string line) => ServerOptionsParser.Parse(line.Split(' '), static _ => null);
}
