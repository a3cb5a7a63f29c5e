using Veche.Server.Options;
using Veche.Server.Tests.Integrity;
using Veche.Server.Tls;

namespace Veche.Server.Tests;

/// <summary>Files of certificates that are not there, at the start or later.</summary>
public sealed class TlsSourceTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-tls-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("", "--cert-file /nowhere.crt with --key-file /nowhere.key cannot be used: ")]
    [InlineData("peer-", "--peer-cert-file /nowhere.crt with --peer-key-file /nowhere.key cannot be used: ")]
    public void At_the_start_the_setting_is_named(string side, string expected)
    {
        ServerStartException refused = Assert.Throws<ServerStartException>(() =>
            new TlsSource(new TlsFiles("/nowhere.crt", "/nowhere.key", null, RequireClientCertificate: false), side, null));
        Assert.StartsWith(expected, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Later_the_last_certificate_stays_in_force_until_there_is_another()
    {
        TlsFiles files = Make();
        List<string> troubles = [];
        var source = new TlsSource(files, string.Empty, troubles.Add);
        TlsMaterial first = source.Current;
        File.Delete(files.CertificateFile);
        Assert.Same(first.Context, source.Current.Context);
        Assert.Same(first.Context, source.Current.Context);
        Assert.Contains(files.CertificateFile, Assert.Single(troubles), StringComparison.Ordinal);

        Make();
        Assert.NotSame(first.Context, source.Current.Context);
    }

    [Fact]
    public async Task Clients_that_are_served_without_tls_in_spite_of_a_certificate_are_told_of_in_the_log()
    {
        using var log = new EventLog();
        await using VecheServer server = await QuickServer.StartAsync(
            QuickServer.Options with { ClientTls = Make() }, log);
        Assert.Contains("http://127.0.0.1:0", await log.Said(281), StringComparison.Ordinal);
    }

    private TlsFiles Make() => SelfSigned.Ensure(_directory, ["localhost"], 1, new TlsFiles(string.Empty, string.Empty, null, RequireClientCertificate: false));
}
