using System.Text;
using Veche.Server.Options;

namespace Veche.Server.Tests.Options;

/// <summary>Files as people have them.</summary>
public sealed class ConfigurationFileTests
{
    /// <summary>The shape of etcd's own sample file: every name, most of them blank.</summary>
    private const string Sample = """
        # Who this is.
        name: 'default'
        data-dir:
        wal-dir:
        snapshot-count: 10000
        heartbeat-interval: 100
        election-timeout: 1000
        quota-backend-bytes: 0
        listen-peer-urls: http://localhost:2380
        listen-client-urls: http://localhost:2379
        max-snapshots: 5
        max-wals: 5
        cors:
        initial-advertise-peer-urls: http://localhost:2380
        advertise-client-urls: http://localhost:2379
        discovery:
        discovery-fallback: 'proxy'
        discovery-proxy:
        discovery-srv:
        initial-cluster:
        initial-cluster-token: 'etcd-cluster'
        initial-cluster-state: 'new'
        strict-reconfig-check: false
        enable-v2: true
        enable-pprof: true
        proxy: 'off'
        proxy-failure-wait: 5000
        client-transport-security:
          cert-file:
          key-file:
          client-cert-auth: false
          trusted-ca-file:
          auto-tls: false
        peer-transport-security:
          cert-file:
          key-file:
          client-cert-auth: false
          trusted-ca-file:
          auto-tls: false
          allowed-cn:
          allowed-hostname:
        self-signed-cert-validity: 1
        log-level: debug
        logger: zap
        log-outputs: [stderr]
        force-new-cluster: false
        auto-compaction-mode: periodic
        auto-compaction-retention: "1"
        cipher-suites: [
          TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
          TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
        ]
        tls-min-version: 'TLS1.2'
        tls-max-version: 'TLS1.3'
        """;

    [Fact]
    public void A_file_in_the_shape_of_etcds_sample_is_read()
    {
        ServerOptions options = ConfigurationFile.Parse(Sample);
        Assert.Empty(options.Warnings);
        Assert.Equal(
            ["discovery-fallback", "enable-pprof", "enable-v2", "logger", "max-snapshots", "max-wals", "proxy", "proxy-failure-wait"], options.Ignored);
        Assert.Equal(
            ("default.veche", "debug", 10_000L, false, true),
            (options.DataDirectory, options.LogLevel, options.SnapshotCount, options.StrictReconfigCheck, options.EnablePprof));
        Assert.Null(options.PeerTls);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" null")]
    [InlineData(" ~")]
    [InlineData(" ''")]
    [InlineData(" []")]
    [InlineData(" [~]")]
    public void A_blank_is_not_given_for_any_kind_of_setting(string blank)
    {
        string[] names = ["force-new-cluster", "strict-reconfig-check", "memory", "name", "snapshot-count", "cors", "listen-client-urls",
            "grpc-keepalive-interval",
            "veche-leader-stall-ms", "veche-lease-clock-drift-ms", "parent-pid", "veche-audit-dir", "initial-cluster", "initial-cluster-state",
            "peer-transport-security"];
        ServerOptions options = ConfigurationFile.Parse(string.Concat(names
            .Where(name => blank.Trim() is not ("''" or "[]" or "[~]") || name != "peer-transport-security")
            .Select(name => $"{name}:{blank}\n")));
        Assert.Equivalent(ServerOptionsParser.Parse([], static _ => null), options, strict: true);
    }

    [Fact]
    public void A_blank_in_the_environment_is_not_given_either()
    {
        foreach (string blank in new[] { string.Empty, " ", "null", "~" })
        {
            Assert.Equivalent(ServerOptionsParser.Parse([], static _ => null), ServerOptionsParser.Parse([], _ => blank), strict: true);
        }
    }

    [Fact]
    public void Editors_save_texts_in_several_ways()
    {
        const string Text = "name: čtyři\r\ninitial-cluster: čtyři=http://localhost:2380\r\n";
        Encoding[] encodings = [new UTF8Encoding(false), new UTF8Encoding(true), new UnicodeEncoding(false, true), new UnicodeEncoding(true, true)];
        Assert.All(encodings, encoding => Assert.Equal("čtyři", ConfigurationFile.Parse([.. encoding.GetPreamble(), .. encoding.GetBytes(Text)]).Name));
        Assert.All<byte[]>([[.. "name: "u8, 0xe9], Encoding.Unicode.GetBytes("name: x")], static file => Assert.Contains(
            "not UTF-8, or UTF-16 with a byte-order mark; save it as UTF-8",
            Assert.Throws<OptionException>(() => ConfigurationFile.Parse(file)).Message,
            StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("name: a\nname: b\n", "the configuration file FILE is not YAML, line 2 repeats a key; keep one of the two")]
    [InlineData("peer-transport-security:\n\tcert-file: x\n", "the configuration file FILE is not YAML, line 2 begins with a tab; YAML requires spaces")]
    [InlineData(
        "snapshot-count:\u00a05\nname: x\n",
        "the configuration file FILE is not YAML, line 1 has a no-break space, which only looks like a space; retype it")]
    [InlineData("snapshot-count: \u00a05\n", "the value of 'snapshot-count' in FILE: line 1 has a no-break space, which only looks like a space; retype it")]
    [InlineData("name: x\n\u00a0snapshot-count: 5\n", "the configuration file FILE: line 2 has a no-break space, which only looks like a space; retype it")]
    [InlineData(
        "max-learners: 2\nexperimental-max-learners: 3\n",
        "'max-learners' in FILE and 'experimental-max-learners' in FILE are the same setting and have different values, '2' and '3'; give only one")]
    [InlineData("- a\n", "the configuration file FILE should have lines of the form name: value")]
    [InlineData("snapshot-count: many\n", "'snapshot-count' in FILE must be a number from 1 to 9223372036854775807, not 'many'")]
    [InlineData("discovery: https://discovery.etcd.io/x\n", "'discovery' in FILE needs etcd's v2 discovery service, which is not supported; list the members in --initial-cluster, or discover them with --discovery-srv (DNS), or with --discovery-endpoints and --discovery-token (a running etcd or Veche)")]
    public void What_is_wrong_with_a_file_is_said_with_the_line(string text, string message) => Assert.Equal(message, ConfigurationFile.Refuse(text));

    [Fact]
    public void A_no_break_space_in_quotes_is_kept() => Assert.Equal("\u00a0a", ConfigurationFile.Parse("data-dir: '\u00a0a'\n").DataDirectory);

    [Fact]
    public void An_unknown_name_warns_as_in_etcd()
    {
        ServerOptions options = ConfigurationFile.Parse("name: default\ndata-dri: x\npeer-transport-security:\n  cert-fil: y\n");
        Assert.Collection(
            options.Warnings,
            static first => Assert.Matches("^'data-dri' in .*, line 2, is not a setting and is ignored; did you mean data-dir\\?$", first),
            static second => Assert.Matches("^'peer-transport-security/cert-fil' in .*, line 4, is not a setting and is ignored; did you mean", second));
    }

    [Fact]
    public void Values_may_have_the_forms_that_etcd_and_templates_give_them()
    {
        ServerOptions options = ConfigurationFile.Parse("""
            grpc-keepalive-min-time: 7000000000
            watch-progress-notify-interval: 5s
            quota-backend-bytes: 8.589934592e+09
            Snapshot-Count: 7
            socket-options:
              reuse-port: true
            client-transport-security:
              cert-file: c
              key-file: k
              ca-file: ca
              allowed-cn: [a, b]
            peer-transport-security:
              cert-file: c
              key-file: k
              trusted-ca-file: ca
              client-cert-file: cc
              client-key-file: ck
              allowed-hostname: h
            log-outputs: [stdout, /var/log/etcd.log]
            """);
        Assert.Equal(
            (7.0, 5.0, 8L << 30, 7L, true),
            (
                options.GrpcKeepAliveMinTime.TotalSeconds,
                options.WatchProgressInterval.TotalSeconds,
                options.QuotaBackendBytes,
                options.SnapshotCount,
                options.SocketReusePort));
        Assert.Equal(("ca", "a b", "h", "cc", "stdout /var/log/etcd.log"), (
            options.ClientTls!.TrustedCaFile,
            string.Join(' ', options.ClientTls.AllowedCommonNames),
            options.PeerTls!.AllowedHostname,
            options.PeerTls.ClientCertificateFile,
            string.Join(' ', options.LogOutputs)));
        Assert.Empty(options.Warnings);
    }
}
