using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Embedding.Tests;

public sealed class MutualTlsTests
{
    public enum Newcomer
    {
        Trusted,
        OfAnotherAuthority,
        WithoutCertificate,
        WithoutCertificateAtACarelessMember,
        WithoutCertificateWhereThatIsAllowed,
    }

    [Theory]
    [InlineData(Newcomer.Trusted, true)]
    [InlineData(Newcomer.OfAnotherAuthority, false)]
    [InlineData(Newcomer.WithoutCertificate, false)]
    [InlineData(Newcomer.WithoutCertificateAtACarelessMember, false)]
    [InlineData(Newcomer.WithoutCertificateWhereThatIsAllowed, true)]
    public async Task A_member_is_admitted_only_with_a_trusted_certificate_unless_one_opts_out(Newcomer newcomer, bool isAdmitted)
    {
        using X509Certificate2 own = NewCertificate(), other = NewCertificate();
        PeerTls mutual = AsInTheManual(own, authority: own);
        PeerTls anonymous = mutual with { Client = host => new() { TargetHost = host, CertificateChainPolicy = mutual.Client(host).CertificateChainPolicy } };
#pragma warning disable CA5359 // The mistake that is tested.
        PeerTls tls = newcomer switch
        {
            Newcomer.Trusted => mutual,
            Newcomer.OfAnotherAuthority => mutual with { Client = AsInTheManual(other, authority: own).Client },
            Newcomer.WithoutCertificate => anonymous,
            Newcomer.WithoutCertificateWhereThatIsAllowed => anonymous with { AllowsMembersWithoutCertificate = true },
            _ => anonymous with { Server = () => new() { ServerCertificate = own, RemoteCertificateValidationCallback = static (_, _, _, _) => true } },
        };
#pragma warning restore CA5359
        await using var cluster = new Cluster<Tally>(2) { Options = options => options with { Tls = tls } };
        await cluster.StartAsync(1, 2);

        await UntilAsync(() => IsConnected() || cluster.Applications.Logged.Any(static line => line.Contains("rejected connection", StringComparison.Ordinal)));
        Assert.Equal(isAdmitted, IsConnected());

        bool IsConnected() => cluster[1].Host.IsConnected(new MemberId(2));
    }

    [Fact]
    public async Task Settings_name_files_that_are_checked_at_the_start_and_read_for_each_connection()
    {
        using X509Certificate2 own = NewCertificate(), other = NewCertificate();
        await using var cluster = new Cluster<Tally>(2);
        string PathOf(string name) => Path.Combine(Directory.CreateDirectory(cluster.DirectoryOf(0)).FullName, name);
        cluster.Services = (_, services) => services.Configure<ReplicaSettings>(settings =>
            settings.Tls = new PeerTlsSettings { CertificateFile = PathOf("own"), KeyFile = PathOf("key"), CaFile = PathOf("ca") });
        await Assert.ThrowsAsync<OptionsValidationException>(() => cluster.StartAsync(1));

        await File.WriteAllTextAsync(PathOf("own"), own.ExportCertificatePem());
        await File.WriteAllTextAsync(PathOf("key"), own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(PathOf("ca"), other.ExportCertificatePem());
        await cluster.StartAsync(1, 2);
        await UntilAsync(() => cluster.Applications.Logged.Any(static line => line.Contains("rejected connection", StringComparison.Ordinal)));
        Assert.False(cluster[1].Host.IsConnected(new MemberId(2)));

        await File.WriteAllTextAsync(PathOf("ca"), own.ExportCertificatePem());
        await cluster.ConnectedAsync();
    }

    private static PeerTls AsInTheManual(X509Certificate2 own, X509Certificate2 authority)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.Add(authority);
        var tls = new PeerTls(
            Server: () => new() { ServerCertificate = own, CertificateChainPolicy = trust },
            Client: host => new() { TargetHost = host, ClientCertificates = [own], CertificateChainPolicy = trust });
        return tls;
    }

    private static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Guid.NewGuid()}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1)).ForTls();
    }
}
