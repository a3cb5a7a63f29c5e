using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Veche.Api;
using Veche.Server.Options;
using Veche.Server.Tests.Integrity;
using static Veche.Server.Tests.Tls.Certificates;

namespace Veche.Server.Tests.Tls;

/// <summary>Connections with certificates, from the first to the last.</summary>
public sealed class ConnectionTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-tls-").FullName;
    private readonly X509Certificate2 _root = Issue("CN=root", null, isAuthority: true);
    private readonly string _trusted;

    public ConnectionTests() => _trusted = Write(_directory, "root", _root).Certificate;

    public void Dispose()
    {
        _root.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_client_under_an_issuing_authority_that_resumes_its_session_is_served_each_time()
    {
        using X509Certificate2 issuing = Issue("CN=issuing", _root, isAuthority: true);
        using X509Certificate2 client = Issue("CN=client", issuing, purpose: ForClients);
        using X509Certificate2 server = Issue("CN=server", _root, purpose: ForServers, hosts: "localhost");
        (string certificate, string key) = Write(_directory, "server", server);
        await using VecheServer member = await QuickServer.StartAsync(
            QuickServer.Options with
            {
                ListenClientUrls = [new Uri("https://127.0.0.1:0")],
                ClientTls = new TlsFiles(certificate, key, _trusted, RequireClientCertificate: true)
            });
        var url = new Uri(member.ClientAddresses[0]);
        var shown = SslStreamCertificateContext.Create(client.ForTls(), [issuing], offline: true);
        for (int connection = 1; connection <= 4; connection++)
        {
            using var tcp = new TcpClient();
            await tcp.ConnectAsync(url.Host, url.Port);
            using var secured = new SslStream(tcp.GetStream());
            await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                ClientCertificateContext = shown,
                EnabledSslProtocols = System.Security.Authentication.SslProtocols.Tls12,
                RemoteCertificateValidationCallback = static (_, _, _, _) => true,
            });
            await secured.WriteAsync("GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"u8.ToArray());
            Assert.StartsWith("HTTP/1.1 200 OK", await new StreamReader(secured).ReadToEndAsync(), StringComparison.Ordinal);
        }
    }

    /// <summary>Certificates that may be shown by a server alone, or by a client alone, as many authorities make them.</summary>
    [Fact]
    public async Task Members_show_each_other_a_certificate_for_clients_where_there_is_one()
    {
        using X509Certificate2 server = Issue("CN=server", _root, purpose: ForServers, hosts: "127.0.0.1");
        using X509Certificate2 client = Issue("CN=client", _root, purpose: ForClients);
        (string certificate, string key) = Write(_directory, "server", server);
        (string clientCertificate, string clientKey) = Write(_directory, "client", client);
        var files = new TlsFiles(certificate, key, _trusted, RequireClientCertificate: true)
        {
            ClientCertificateFile = clientCertificate,
            ClientKeyFile = clientKey,
            AllowedCommonNames = ["other", "server", "client"]
        };
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions { Members = 2, Tls = (files, null) });

        // Of two members, nothing is written unless they talk to each other.
        await new KV.KVClient(cluster.Members[0].Connect()).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });
    }

    [Fact]
    public async Task A_member_whose_certificate_is_refused_learns_it_and_not_only_that_nobody_answers()
    {
        using X509Certificate2 good = Issue("CN=good", _root, hosts: "127.0.0.1");
        using X509Certificate2 other = Issue("CN=other", _root, hosts: "127.0.0.1");
        (string certificate, string key) = Write(_directory, "good", good);
        (string otherCertificate, string otherKey) = Write(_directory, "other", other);
        using var log = new EventLog();
        var told = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        log.Saying = (id, text) => _ = id == 111 && text.Contains("certificate", StringComparison.Ordinal) && told.TrySetResult(text);
        var files = new TlsFiles(certificate, key, _trusted, RequireClientCertificate: true) { AllowedCommonNames = ["good"] };
        await using TestCluster cluster = Clusters.Create(new TestClusterOptions { Members = 2, Tls = (files, null) });
        cluster.Members[1].Loggers = log;
        await cluster.Members[0].StartAsync();
        await cluster.Members[1].StartAsync(options => options with { PeerTls = files with { CertificateFile = otherCertificate, KeyFile = otherKey } });
        Assert.Contains("refuses the certificate of this one (remote error: tls: bad certificate)", await told.Task, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_allowed_name_does_not_let_a_member_answer_for_any_address(bool isCommonName)
    {
        using X509Certificate2 elsewhere = Issue("CN=good", _root, hosts: "other.test");
        (string certificate, string key) = Write(_directory, "elsewhere", elsewhere);
        var files = new TlsFiles(certificate, key, _trusted, RequireClientCertificate: true)
        {
            AllowedCommonNames = isCommonName ? ["good"] : [],
            AllowedHostnames = isCommonName ? [] : ["other.test"],
        };
        using var log = new RecordedLog();
        await using TestCluster cluster = Clusters.Create(new TestClusterOptions { Members = 2, Tls = (files, null), Loggers = log });
        await Task.WhenAll(cluster.Members.Select(static member => member.StartAsync()));
        VecheServer first = cluster.Members[0].Server;
        await UntilAsync(() => first.IsPublished || log.Warnings.Any(static text => text.Contains("it is not for 127.0.0.1", StringComparison.Ordinal)));
        Assert.False(first.IsPublished);
    }
}
