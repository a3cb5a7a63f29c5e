using Veche.Cli.Doctor;
using Veche.Hosting.Archiving;
using Veche.Server.Options;
using Veche.Server.Services;

namespace Veche.Cli.Tests.Doctor;

/// <summary>The doctor's verdicts by a member's flags. The member that runs listens on loopback only, and advertises that.</summary>
public sealed class ExposureTests
{
    private const string Clients = "--advertise-client-urls=http://127.0.0.1:1 --listen-client-urls=";
    private const string Peers = "--initial-advertise-peer-urls=http://127.0.0.1:2 --listen-peer-urls=";

    [Theory]
    [InlineData("--name=default", "Fine Fine Fine")]
    [InlineData(Clients + "http://0.0.0.0:1", "Wrong Fine Look")]
    [InlineData(Clients + "https://[::]:1,http://192.0.2.1:3 --auto-tls", "Wrong Fine Look")]
    [InlineData(Clients + "https://[::]:1,http://localhost:3 --auto-tls", "Fine Fine Look")]
    [InlineData("--listen-client-http-urls=http://[::]:3", "Wrong Fine Look")]
    [InlineData(Peers + "http://0.0.0.0:2", "Fine Wrong Look")]
    [InlineData(Peers + "https://0.0.0.0:2 --peer-auto-tls", "Fine Wrong Look")]
    [InlineData(Peers + "https://0.0.0.0:2 --peer-cert-file=c --peer-key-file=k", "Fine Wrong Look")]
    [InlineData(Peers + "https://0.0.0.0:2 --peer-cert-file=c --peer-key-file=k --peer-trusted-ca-file=ca", "Fine Fine Look")]
    public async Task Listeners_count_whatever_is_advertised(string flags, string verdicts)
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        using var examination = new Examination(new() { Endpoints = cluster.Endpoints, Timeout = TimeSpan.FromHours(1) });
        Patient patient = await examination.RunAsync(CancellationToken.None);
        Assert.Equal(cluster.Endpoints, patient.Members[0].Status.More!.ClientListeners);

        MemberExposure.Describe(ServerOptionsParser.Parse(flags.Split(' '), static _ => null), patient.Members[0].Status.More!);
        Finding[] findings = [SecurityChecks.ClientEncryption(patient), SecurityChecks.PeerEncryption(patient), SecurityChecks.Users(patient)];
        Assert.Equal(verdicts, string.Join(' ', findings.Select(static finding => finding.Verdict)));
    }

    [Theory]
    [InlineData("data/archive", true)]
    [InlineData("./data", true)]
    [InlineData("data-archive", false)]
    [InlineData("./gs:/bucket", false)]
    [InlineData("s3://data/archive", false)]
    public void A_member_says_when_its_archive_is_among_its_data(string archive, bool isInside)
    {
        var reply = new Api.Members.DescribeReply();
        MemberExposure.Describe(ServerOptionsParser.Parse(["--data-dir=data/", $"--veche-archive={archive}"], static _ => null), reply);
        Assert.Equal(isInside, reply.ArchiveIsInDataDirectory);
    }

    [Theory]
    [InlineData("data", "link/archive", true)]
    [InlineData("link", "data/archive", true)]
    [InlineData("data", "data/out/archive", false)]
    [InlineData("data", "loop/archive", false)]
    public void Links_are_followed_to_where_the_archive_is(string data, string archive, bool isInside)
    {
        Platform.NeedsLinux("Windows lets only administrators make links");
        DirectoryInfo home = Directory.CreateTempSubdirectory("veche-links-");
        home.CreateSubdirectory("data");
        home.CreateSubdirectory("other");
        Directory.CreateSymbolicLink($"{home}/link", "data");
        Directory.CreateSymbolicLink($"{home}/data/out", "../other");
        Directory.CreateSymbolicLink($"{home}/loop", "loop");
        var reply = new Api.Members.DescribeReply();
        MemberExposure.Describe(new ServerOptions { DataDirectory = $"{home}/{data}", Archive = $"{home}/{archive}" }, reply);
        home.Delete(recursive: true);
        Assert.Equal(isInside, reply.ArchiveIsInDataDirectory);
    }

    [Theory]
    [InlineData("--client-crl-file=list", "needs --trusted-ca-file")]
    [InlineData("--peer-crl-file=list", "needs --peer-trusted-ca-file")]
    [InlineData("--peer-cert-allowed-cn=a", "needs --peer-trusted-ca-file")]
    [InlineData("--client-cert-allowed-hostname=a", "needs --trusted-ca-file")]
    [InlineData("--tls-min-version=TLS1.0", "must be one of")]
    [InlineData("--auto-tls --tls-min-version=TLS1.3 --cipher-suites=TLS_AES_256_GCM_SHA384", "restricts only TLS 1.2")]
    [InlineData("--cors=app.test", "an origin looks like")]
    [InlineData("--cors=https://a.test:1,https://app.test/", "'https://app.test/'")]
    [InlineData("--host-whitelist=::1,etcd_1,a.test:2379", "'a.test:2379'")]
    [InlineData("--host-whitelist=*.test", "without scheme, port or pattern")]
    [InlineData("--auth-token=simple,ttl=1m", "takes no settings")]
    public void A_restriction_that_would_have_no_effect_is_refused(string flags, string message) => Assert.Contains(
        message,
        Assert.Throws<OptionException>(() => Server.Auth.TokenSettings.Parse(ServerOptionsParser.Parse(flags.Split(' '), static _ => null).AuthToken)).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("gs://bucket/veche")]
    [InlineData("S3://bucket")]
    [InlineData("s3:/bucket")]
    [InlineData("s3:bucket")]
    [InlineData("file:///backups")]
    [InlineData("nas.test:/export")]
    [InlineData("192.0.2.1:/export")]
    [InlineData("backup@nas.test:veche")]
    [InlineData("arn:aws:s3:::bucket")]
    public void A_url_is_not_taken_for_a_local_folder(string url)
    {
        Assert.Throws<IOException>(() => ArchiveLocation.Open(url));
        Assert.All(
            ["--veche-archive", "--data-dir", "--wal-dir", "--veche-audit-dir"],
            flag => Assert.StartsWith(flag, Assert.Throws<OptionException>(() => ServerOptionsParser.Parse([flag, url], static _ => null)).Message));
    }
}
