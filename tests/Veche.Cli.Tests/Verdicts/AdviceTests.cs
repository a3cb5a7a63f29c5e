using Veche.Api;
using Veche.Cli.Tests.Client;
using Veche.Remote;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Verdicts;

/// <summary>A failure names its real cause.</summary>
public sealed class AdviceTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-advice-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Compact_is_not_advised_about_an_option_that_it_does_not_have()
    {
        await using VecheServer member = await Run.MemberAsync();
        string[] options = ["--endpoints", member.ClientAddresses[0]];
        await Run.CommandAsync(["put", "a", "1", .. options]);
        await Run.CommandAsync(["compact", "2", .. options]);
        Assert.Contains("`veche compact current`", (await Run.CommandAsync(["compact", "99", .. options])).Error, StringComparison.Ordinal);
        Assert.Contains("already compacted", (await Run.CommandAsync(["compact", "1", .. options])).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_clusters_in_a_shared_archive_are_listed_with_their_dates()
    {
        foreach (string token in (string[])["first", "second"])
        {
            await using VecheServer member = await Run.MemberAsync(options =>
                options with { InitialClusterToken = token, Archive = _directory, ArchiveInterval = TimeSpan.FromMilliseconds(100) });
            await UntilAsync(() => member.Archive!.Through > 0);
        }

        Assert.Matches(@"--cluster-id \w{16} \(from 2\S+Z to 2\S+Z\) or \w{16} \(from", (await Run.CommandAsync("backup", "verify", _directory)).Error);
    }

    [Fact]
    public async Task Https_to_a_plain_port_does_not_blame_the_CA()
    {
        await using VecheServer member = await Run.MemberAsync();
        string error = await FailureOfAsync("--endpoints", member.ClientAddresses[0].Replace("http:", "https:", StringComparison.Ordinal));
        Assert.Contains("Use http://", error, StringComparison.Ordinal);
        Assert.DoesNotContain("--cacert", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_expired_client_certificate_is_named()
    {
        using var certificates = new ClusterCertificates(_directory);
        await using VecheServer member = await Run.MemberAsync(options =>
            options with { ListenClientUrls = [new Uri("https://127.0.0.1:0")], ClientTls = certificates.Peer });
        TlsFiles own = certificates.Client;
        certificates.Issue(own, untilDay: -1);
        string error = await FailureOfAsync(
            "--endpoints", member.ClientAddresses[0], "--cacert", certificates.CaFile, "--cert", own.CertificateFile, "--key", own.KeyFile);
        Assert.True(error.Contains("a certificate in --cert expired on", StringComparison.Ordinal), error);
    }

    [Fact]
    public async Task A_member_without_a_client_URL_is_not_said_to_have_never_started()
    {
        await using VecheServer member = await Run.MemberAsync();
        string[] options = ["--endpoints", member.ClientAddresses[0]];
        await Run.CommandAsync(["member", "add", "m2", "--learner", "--peer-urls", $"http://127.0.0.1:{TestPorts.Free()}", .. options]);
        Assert.Contains("not started yet, or stopped before it had joined", (await Run.CommandAsync(["status", .. options])).Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Members_that_cannot_be_reached_from_here_are_no_proof_of_a_lost_quorum()
    {
        var response = new StatusResponse { Header = new ResponseHeader { MemberId = 1 }, Leader = 1 };
        EndpointStatus[] statuses = [.. Enumerable.Range(1, 3).Select(id =>
            new EndpointStatus("http://m" + id, id == 1 ? response : null, new Member { ID = (ulong)id }, null, TimeSpan.Zero) { IsConfirmed = id == 1 })];
        Assert.Equal(
            new ClusterSummary(true, "1 of 3 healthy, quorum 2: a quorum confirms reads, but too few members answer from here to know how many more may fail"),
            ClusterSummary.Of(statuses));
    }

    /// <summary>The command tries until its timeout. If that comes before its first handshake, it reports another failure than is tested.</summary>
    private static async Task<string> FailureOfAsync(params string[] options)
    {
        Ended? ended = null;
        await UntilAsync(async () =>
            !(ended = await Run.CommandAsync(["get", "a", "--timeout", "1s", .. options])).Error.Contains("in time", StringComparison.Ordinal));
        Assert.Equal(ExitCode.Unreachable, ended!.Code);
        return ended.Error;
    }
}
