using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Server.Options;

namespace Veche.Proxy.Tests;

public sealed class MemberSideTests
{
    [Fact]
    public async Task Members_that_it_was_not_told_of_are_found_by_asking()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(3);
        foreach (Server.VecheServer member in cluster.Members)
        {
            await member.Published;
        }

        using var log = new LogWaiter(cluster.Members[2].ClientAddresses[0]);
        GrpcProxy proxy = await cluster.StartProxyAsync(new GrpcProxyOptions { EndpointsAutoSyncInterval = TimeSpan.FromMilliseconds(50) }, endpoints: 1, log);
        await log.Found;
        await cluster.Members[0].DisposeAsync();
        var kv = new KV.KVClient(cluster.Client(proxy.Addresses[0]));
        Assert.Equal(2, (await kv.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("k") })).Header.Revision);
    }

    [Theory]
    [InlineData("CN=root", true)]
    [InlineData("O=somebody", false)]
    public async Task A_certificate_that_members_would_take_for_a_user_is_refused(string subject, bool isRefused)
    {
        string directory = Directory.CreateTempSubdirectory("veche-proxy").FullName;
        try
        {
            var files = new MemberTlsFiles(Path.Combine(directory, "cert"), Path.Combine(directory, "key"));
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
            using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
            await File.WriteAllTextAsync(files.CertificateFile!, certificate.ExportCertificatePem());
            await File.WriteAllTextAsync(files.KeyFile!, key.ExportPkcs8PrivateKeyPem());
            var options = new GrpcProxyOptions { ListenAddress = "127.0.0.1:0", MemberTls = files };
            if (isRefused)
            {
                OptionException refused = await Assert.ThrowsAsync<OptionException>(() => GrpcProxy.StartAsync(options, NullLoggerFactory.Instance));
                Assert.StartsWith("cert has non empty Common Name (root): ", refused.Message);
            }
            else
            {
                await (await GrpcProxy.StartAsync(options, NullLoggerFactory.Instance)).DisposeAsync();
            }
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
