using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Proxy.Gateway;
using Veche.Proxy.Members;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Proxy.Tests;

/// <summary>Proxies that are told by a name server who the members are.</summary>
public sealed class NamedByDnsTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-dns-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Both_proxies_serve_the_members_that_dns_names()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        int port = new Uri(cluster.Members[0].ClientAddresses[0]).Port;
        await using var names = new NameServer(new() { ["_etcd-client-x._tcp.example.test"] = [("localhost", port)] });
        await using TcpGateway gateway = await TcpGateway.StartAsync(
            new GatewayOptions
            {
                ListenAddress = "127.0.0.1:0",
                DiscoverySrv = "example.test",
                DiscoverySrvName = "x",
                InsecureDiscovery = true,
                NameServer = names.Address
            },
            NullLoggerFactory.Instance);
        await using GrpcProxy proxy = await GrpcProxy.StartAsync(
            new GrpcProxyOptions
            {
                ListenAddress = "127.0.0.1:0",
                DiscoverySrv = "example.test",
                DiscoverySrvName = "x",
                InsecureDiscovery = true,
                NameServer = names.Address
            },
            NullLoggerFactory.Instance);
        foreach (string address in (string[])["http://" + gateway.ListenEndPoint, proxy.Addresses[0]])
        {
            using GrpcChannel channel = GrpcChannel.ForAddress(address);
            await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });
        }
    }

    [Fact]
    public async Task Only_members_with_a_certificate_that_is_trusted_count_unless_all_should()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=member", key, HashAlgorithmName.SHA256);
        var hosts = new SubjectAlternativeNameBuilder();
        hosts.AddDnsName("localhost");
        request.CertificateExtensions.Add(hosts.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        string certificateFile = Path.Combine(_directory, "member.crt");
        string keyFile = Path.Combine(_directory, "member.key");
        File.WriteAllText(certificateFile, certificate.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportPkcs8PrivateKeyPem());
        await using VecheServer member = await QuickServer.StartAsync(
            new ServerOptions
            {
                Memory = true,
                ListenClientUrls = [new Uri("https://127.0.0.1:0")],
                ListenPeerUrls = [new Uri("http://127.0.0.1:0")],
                ClientTls = new TlsFiles(certificateFile, keyFile, null, RequireClientCertificate: false)
            });
        var url = new Uri(member.ClientAddresses[0]);
        await using var names = new NameServer(new()
        {
            ["_etcd-client-ssl._tcp.example.test"] = [("localhost", url.Port)],
            ["_etcd-client._tcp.example.test"] = [("localhost", TestPorts.Free())]
        });

        Assert.Equal($"https://localhost:{url.Port}/", Assert.Single(await FindAsync(names.Address, acceptsAll: false, certificateFile)).Url.ToString());
        Assert.Equal(2, (await FindAsync(names.Address, acceptsAll: true, null)).Count);
        string refused = (await Assert.ThrowsAsync<ServerStartException>(() => FindAsync(names.Address, acceptsAll: false, null))).Message;
        Assert.StartsWith($"--discovery-srv found no member that can be trusted (https://localhost:{url.Port}: ", refused, StringComparison.Ordinal);
        Assert.Contains("it has no TLS", refused, StringComparison.Ordinal);
    }

    private static Task<IReadOnlyList<Server.Discovery.SrvPlace>> FindAsync(IPEndPoint nameServer, bool acceptsAll, string? trustedCaFile) =>
        NamedByDns.FindAsync("example.test", null, acceptsAll, trustedCaFile, nameServer);
}
