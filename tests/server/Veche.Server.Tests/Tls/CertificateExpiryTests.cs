using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Veche.Api.Members;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Server.Tests.Tls;

public sealed class CertificateExpiryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-expiry-").FullName;
    private readonly ClusterCertificates _files;

    public CertificateExpiryTests() => _files = new ClusterCertificates(_directory);

    private ServerOptions Options => QuickServer.Options with { ClientTls = _files.Client, PeerTls = _files.Peer };

    public void Dispose()
    {
        _files.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(-100, 29, CertificateState.Valid)]
    [InlineData(-100, 27, CertificateState.ExpiresSoon)]
    [InlineData(-100, -1, CertificateState.Expired)]
    [InlineData(1, 100, CertificateState.NotYetValid)]
    internal void Each_file_is_judged_as_it_is_now(int fromDay, int untilDay, CertificateState state)
    {
        var certificates = new MemberCertificates(Options, null);
        _files.Issue(_files.Client, fromDay, untilDay);
        _files.Issue(_files.Peer, fromDay, untilDay);
        _files.IssueCa(fromDay, untilDay);
        Assert.Equal(
            [("cert-file", state), ("peer-cert-file", state), ("peer-trusted-ca-file", state)],
            certificates.At(DateTimeOffset.UtcNow).Select(static view => (view.Setting, view.State)));
    }

    [Fact]
    public void An_expired_CA_counts_only_if_the_member_needs_it()
    {
        using X509Certificate2 old = Certificates.Issue("CN=old", null, isAuthority: true, isExpired: true);
        using X509Certificate2 renewed = Certificates.Issue("CN=old", null, isAuthority: true);
        using X509Certificate2 other = Certificates.Issue("CN=other", null, isAuthority: true);
        using X509Certificate2 member = Certificates.Issue("CN=member", old);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        Assert.Null(CertificateValidity.OfCas("ca", [old, other], [], now).ProblemAt(now));
        Assert.Null(CertificateValidity.OfCas("ca", [old, renewed], [member], now).ProblemAt(now));
        Assert.NotNull(CertificateValidity.OfCas("ca", [old, other], [member], now).ProblemAt(now));
        Assert.NotNull(CertificateValidity.OfCas("ca", [old], [], now).ProblemAt(now));
    }

    [Fact]
    public void An_intermediate_certificate_counts()
    {
        using X509Certificate2 root = Certificates.Issue("CN=root", null, isAuthority: true);
        using X509Certificate2 intermediate = Certificates.Issue("CN=intermediate", root, isAuthority: true, isExpired: true);
        using X509Certificate2 member = Certificates.Issue("CN=member", intermediate);
        (string certificate, string key) = Certificates.Write(_directory, "chain", member, intermediate);
        var certificates = new MemberCertificates(new ServerOptions { ClientTls = new TlsFiles(certificate, key, null, false) }, null);
        Assert.Equal(CertificateState.Expired, Assert.Single(certificates.At(DateTimeOffset.UtcNow)).State);
    }

    [Fact]
    public async Task The_log_warns_four_weeks_ahead_then_daily_and_says_when_it_is_over()
    {
        _files.Issue(_files.Peer, untilDay: 30);
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        using var log = new RecordedLog();
        await using var warnings = new CertificateWarnings(new MemberCertificates(Options, null), log, time);
        warnings.Start();
        time.SetUtcNow(time.GetUtcNow().AddDays(1.9));
        Assert.Empty(log.Lines);
        time.Advance(TimeSpan.FromDays(1));
        Assert.StartsWith("a certificate in --peer-cert-file expires on", Assert.Single(log.Warnings), StringComparison.Ordinal);
        time.Advance(TimeSpan.FromDays(1));
        _files.Issue(_files.Peer, untilDay: 1);
        time.Advance(TimeSpan.FromMinutes(1));
        _files.Issue(_files.Peer);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([LogLevel.Warning, LogLevel.Warning, LogLevel.Error, LogLevel.Information], log.Lines.Select(static line => line.Level));
    }

    [Fact]
    public async Task An_EC_key_of_another_certificate_is_reported_at_a_reload_and_refused_at_the_start()
    {
        await using VecheServer member = await QuickServer.StartAsync(Options with { PeerTls = null });
        using var other = System.Security.Cryptography.ECDsa.Create(System.Security.Cryptography.ECCurve.NamedCurves.nistP256);
        await File.WriteAllTextAsync(_files.Client.KeyFile, other.ExportPkcs8PrivateKeyPem() + "\n\n");
        Assert.Equal(CertificateState.ReloadFailed, Assert.Single(member.Member.Certificates.At(DateTimeOffset.UtcNow)).State);

        ServerStartException refusal =
            await Assert.ThrowsAsync<ServerStartException>(() => QuickServer.StartAsync(Options with { PeerTls = null }));
        Assert.Contains("--key-file", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_follow_a_renewal_and_a_file_that_cannot_be_loaded()
    {
        await using VecheServer member = await QuickServer.StartAsync(Options with { PeerTls = null });
        using var http = new HttpClient { BaseAddress = new Uri(member.ClientAddresses[0]) };
        _files.Issue(_files.Client, untilDay: 77);
        using X509Certificate2 renewed = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(_files.Client.CertificateFile));
        string expiry = $"veche_certificate_not_after_timestamp_seconds{{setting=\"cert-file\"}} {new DateTimeOffset(renewed.NotAfter).ToUnixTimeSeconds()}\n";
        Assert.Contains(expiry, await http.GetStringAsync("/metrics"), StringComparison.Ordinal);

        await File.WriteAllTextAsync(_files.Client.CertificateFile, "half written");
        string metrics = await http.GetStringAsync("/metrics");
        Assert.Contains(expiry, metrics, StringComparison.Ordinal);
        Assert.Contains("veche_certificate_reload_failed{side=\"client\"} 1", metrics, StringComparison.Ordinal);
        Assert.Equal(CertificateState.ReloadFailed, Assert.Single(member.Member.Certificates.At(DateTimeOffset.UtcNow)).State);

        _files.Issue(_files.Client);
        Assert.Contains("veche_certificate_reload_failed{side=\"client\"} 0", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }
}
