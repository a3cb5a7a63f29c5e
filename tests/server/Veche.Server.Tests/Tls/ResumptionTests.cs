using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Time.Testing;
using Veche.Server.Options;
using Veche.Server.Tls;
using static Veche.Server.Tests.Tls.Certificates;

namespace Veche.Server.Tests.Tls;

/// <summary>A client that resumes its TLS session sends no certificate, and is judged like a new one all the same.</summary>
public sealed class ResumptionTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-tls-").FullName;
    private readonly X509Certificate2 _root = Issue("CN=root", null, isAuthority: true);

    public void Dispose()
    {
        _root.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(SslProtocols.Tls12, "the client is revoked")]
    [InlineData(SslProtocols.Tls13, "the client is revoked")]
    [InlineData(SslProtocols.Tls13, "its issuer is revoked")]
    [InlineData(SslProtocols.Tls13, "the CA has expired")]
    [InlineData(SslProtocols.Tls12, "the CA is replaced")]
    [InlineData(SslProtocols.Tls13, "the CA is replaced")]
    public async Task A_session_is_resumed_until(SslProtocols protocol, string change)
    {
        Platform.NeedsLinux("the bytes that a socket has received");
        using X509Certificate2 issuing = Issue("CN=issuing", _root, isAuthority: true), other = Issue("CN=other", null, isAuthority: true);
        using X509Certificate2 client = Issue("CN=client", issuing, purpose: ForClients);
        using X509Certificate2 expired = WithEnd(_root, DateTimeOffset.UtcNow.AddMinutes(-1));

        // So many names that a handshake with this certificate is far longer than one without.
        using X509Certificate2 server = Issue("CN=server", _root, hosts: [.. Enumerable.Range(0, 400).Select(static number => $"name-{number}.test")]);
        (string certificate, string key) = Write(_directory, "server", server);
        string trusted = Write(_directory, "root", _root).Certificate, revoked = Revoke(_root);
        await using VecheServer member = await StartAsync(new TlsFiles(certificate, key, trusted, RequireClientCertificate: true) { RevocationFile = revoked });
        var shown = SslStreamCertificateContext.Create(client.ForTls(), [issuing], offline: true);

        Assert.Equal((true, false), await ConnectAsync());
        Assert.Equal((true, true), await ConnectAsync());
        Assert.Equal((true, true), await ConnectAsync());
        _ = change switch
        {
            "the client is revoked" => Revoke(issuing, client),
            "its issuer is revoked" => Revoke(_root, issuing),
            "the CA has expired" => Write(_directory, "root", expired).Certificate,
            _ => Write(_directory, "root", other).Certificate,
        };
        Assert.Equal((false, true), await ConnectAsync());

        async Task<(bool IsServed, bool IsResumed)> ConnectAsync()
        {
            using TcpClient tcp = await DialAsync(member);
            await using var secured = new SslStream(tcp.GetStream(), leaveInnerStreamOpen: true);
            await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "name-1.test",
                ClientCertificateContext = shown,
                EnabledSslProtocols = protocol,
                RemoteCertificateValidationCallback = static (_, _, _, _) => true,
            });
            bool isResumed = BytesReceived(tcp.Client) < server.RawData.Length;
            try
            {
                await secured.WriteAsync("GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"u8.ToArray());
                return ((await new StreamReader(secured).ReadToEndAsync()).StartsWith("HTTP/1.1 200 OK", StringComparison.Ordinal), isResumed);
            }
            catch (IOException)
            {
                return (false, isResumed);
            }
        }
    }

    [Fact]
    public async Task A_client_that_must_send_its_hello_again_gets_an_answer()
    {
        Platform.NeedsLinux("TLS 1.3 on every machine");
        using X509Certificate2 server = Issue("CN=server", _root, hosts: "localhost");
        (string certificate, string key) = Write(_directory, "server", server);
        await using VecheServer member = await StartAsync(new TlsFiles(certificate, key, null, RequireClientCertificate: false));
        using TcpClient tcp = await DialAsync(member);
        NetworkStream stream = tcp.GetStream();
        using var share = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
        ECPoint point = share.ExportParameters(includePrivateParameters: false).Q;
        byte[] retryRequest = SHA256.HashData("HelloRetryRequest"u8);

        await stream.WriteAsync(Hello(keyShares: []));
        Assert.Equal(retryRequest, await ServerRandomAsync());
        await stream.WriteAsync(Hello(keyShares: [0, 23, .. Sized([4, .. point.X!, .. point.Y!])]));
        Assert.NotEqual(retryRequest, await ServerRandomAsync());

        async Task<byte[]> ServerRandomAsync()
        {
            byte[] header = new byte[5];
            await stream.ReadExactlyAsync(header);
            byte[] body = new byte[(header[3] << 8) | header[4]];
            await stream.ReadExactlyAsync(body);
            return header[0] == 20 ? await ServerRandomAsync() : body[6..38];
        }
    }

    [Fact]
    public void Sent_chains_are_kept_while_a_session_may_need_them_and_a_full_table_stops_resumption()
    {
        using X509Certificate2 issuing = Issue("CN=issuing", _root, isAuthority: true), first = Issue("CN=a", issuing), second = Issue("CN=b", issuing);
        var time = new FakeTimeProvider();
        var chains = new SentChains(time, maxBytes: issuing.RawData.Length + 512);
        using var sent = new X509Chain();
        sent.ChainPolicy.ExtraStore.Add(issuing);
        chains.Remember(first, sent);
        chains.Remember(first, sent);
        Assert.True(chains.HasRoom());
        Assert.Equal((1, 0), (Known(first), Known(second)));

        time.Advance(TimeSpan.FromHours(1));
        chains.Remember(second, sent);
        time.Advance(SentChains.KeptFor - TimeSpan.FromHours(1));
        Assert.False(chains.HasRoom());
        Assert.Equal((1, 1), (Known(first), Known(second)));

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(chains.HasRoom());
        Assert.Equal((0, 1), (Known(first), Known(second)));

        int Known(X509Certificate2 leaf)
        {
            using var chain = new X509Chain { ChainPolicy = { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck } };
            chains.Complete(leaf, chain);
            Assert.Equal(2 * chain.ChainPolicy.ExtraStore.Count, chain.ChainElements.Count);
            return chain.ChainPolicy.ExtraStore.Count;
        }
    }

    /// <summary>The same root CA, with its name and key, but another last day.</summary>
    private static X509Certificate2 WithEnd(X509Certificate2 root, DateTimeOffset end)
    {
        var request = new CertificateRequest(root.SubjectName, root.GetECDsaPrivateKey()!, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(root.NotBefore, end);
    }

    private static Task<VecheServer> StartAsync(TlsFiles files) =>
        QuickServer.StartAsync(QuickServer.Options with { ListenClientUrls = [new Uri("https://127.0.0.1:0")], ClientTls = files });

    private static async Task<TcpClient> DialAsync(VecheServer member)
    {
        var url = new Uri(member.ClientAddresses[0]);
        var tcp = new TcpClient();
        await tcp.ConnectAsync(url.Host, url.Port);
        return tcp;
    }

    /// <summary>TCP_INFO's <c>tcpi_bytes_received</c>.</summary>
    private static long BytesReceived(Socket socket)
    {
        byte[] info = new byte[136];
        Assert.Equal(info.Length, socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, 11, info));
        return BitConverter.ToInt64(info, 128);
    }

    private static byte[] Sized(byte[] bytes) => [(byte)(bytes.Length >> 8), (byte)bytes.Length, .. bytes];

    /// <summary>TLS 1.3 with AES-128, P-256 and ECDSA (RFC 8446, 4.1.2).</summary>
    private static byte[] Hello(byte[] keyShares)
    {
        byte[] extensions = [0, 43, .. Sized([2, 3, 4]), 0, 10, .. Sized(Sized([0, 23])), 0, 13, .. Sized(Sized([4, 3])), 0, 51, .. Sized(Sized(keyShares))];
        return [22, 3, 3, .. Sized([1, 0, .. Sized([3, 3, .. new byte[32], 0, .. Sized([0x13, 1]), 1, 0, .. Sized(extensions)])])];
    }

    private string Revoke(X509Certificate2 issuer, params X509Certificate2[] certificates)
    {
        var list = new CertificateRevocationListBuilder();
        Array.ForEach(certificates, certificate => list.AddEntry(certificate));
        string path = Path.Combine(_directory, "revoked.crl");
        File.WriteAllBytes(path, list.Build(
            issuer.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuer.GetECDsaPrivateKey()!),
            1,
            DateTimeOffset.UtcNow.AddDays(1),
            HashAlgorithmName.SHA256,
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, includeKeyIdentifier: false, includeIssuerAndSerial: true)));
        return path;
    }
}
