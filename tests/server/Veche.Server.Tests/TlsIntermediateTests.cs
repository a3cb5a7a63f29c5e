using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Server.Tests;

/// <summary>Certificates of an authority that another one has signed, as Vault, step-ca and cert-manager make them: the file of trusted authorities names only the root.</summary>
public sealed class TlsIntermediateTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-tls-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Members_and_clients_send_what_is_between_their_certificate_and_the_root()
    {
        using X509Certificate2 root = CertificateChains.Issue("root", null, isAuthority: true);
        using X509Certificate2 intermediate = CertificateChains.Issue("intermediate", root, isAuthority: true);
        using X509Certificate2 leaf = CertificateChains.Issue("leaf", intermediate, isAuthority: false);
        TlsFiles files = CertificateChains.Write(_directory, root, intermediate, leaf);
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions { Members = 2, Tls = (files, files) });
        VecheServer first = cluster.Members[0].Server;

        // Of two members, nothing is written unless they talk to each other.
        using GrpcChannel channel = Connect(first, leaf, intermediate);
        await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });
        using X509Certificate2 other = CertificateChains.Issue("other", intermediate, isAuthority: false);
        using GrpcChannel without = Connect(first, other);
        await Assert.ThrowsAsync<RpcException>(async () => await new KV.KVClient(without).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") }));
    }

    [Fact]
    public void An_authority_that_was_revoked_by_the_root_is_not_trusted()
    {
        using X509Certificate2 root = CertificateChains.Issue("root", null, isAuthority: true);
        using X509Certificate2 intermediate = CertificateChains.Issue("intermediate", root, isAuthority: true);
        using X509Certificate2 leaf = CertificateChains.Issue("leaf", intermediate, isAuthority: false);
        TlsFiles files = CertificateChains.Write(_directory, root, intermediate, leaf);
        using var sent = new X509Chain();
        sent.ChainPolicy.ExtraStore.Add(intermediate);
        Assert.True(Trusts(files, leaf, sent));

        var list = new CertificateRevocationListBuilder();
        list.AddEntry(intermediate);
        File.WriteAllBytes(PathOf("root.crl"), list.Build(root, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256));
        Assert.False(Trusts(files with { RevocationFile = PathOf("root.crl") }, leaf, sent));
    }

    private static bool Trusts(TlsFiles files, X509Certificate2 shown, X509Chain sent) =>
        TlsMaterial.Load(files, string.Empty).Trusts(shown, sent.ChainPolicy.ExtraStore, new Oid("1.3.6.1.5.5.7.3.2"));

    private static GrpcChannel Connect(VecheServer server, X509Certificate2 certificate, params X509Certificate2[] between)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        handler.SslOptions.ClientCertificateContext = SslStreamCertificateContext.Create(certificate.ForTls(), [.. between], offline: true);
        return GrpcChannel.ForAddress(server.ClientAddresses[0], new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true });
    }

    private string PathOf(string file) => Path.Combine(_directory, file);
}
