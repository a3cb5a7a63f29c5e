using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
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
    public async Task After_the_last_connection_has_ended_they_are_not_read_again()
    {
        TlsFiles files = Make();
        List<string> troubles = [];
        var source = new TlsSource(files, string.Empty, troubles.Add);
        using var chain = new X509Chain { ChainPolicy = { RevocationMode = X509RevocationMode.NoCheck } };
        using X509Certificate2 shown = X509CertificateLoader.LoadCertificateFromFile(files.CertificateFile);
        chain.Build(shown);
        File.Delete(files.CertificateFile);

        var seenClosed = new TaskCompletionSource();
        new RevocableConnections(source).Add(chain, null!, new Oid("1.3.6.1.5.5.7.3.2"), isOpen: () => !seenClosed.TrySetResult(), abort: () => troubles.Add("aborted"));
        await seenClosed.Task;
        Assert.Empty(troubles);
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
