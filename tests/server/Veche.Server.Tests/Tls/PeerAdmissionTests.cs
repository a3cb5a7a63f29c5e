using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Veche.Server.Options;
using Veche.Server.Tls;
using static Veche.Server.Tests.Tls.Certificates;

namespace Veche.Server.Tests.Tls;

/// <summary>Certificates with random flaws, against a member that has every check turned on.</summary>
public sealed class PeerAdmissionTests : IDisposable
{
    private static readonly string[] Flaws =
        ["other CA", "expired", "only for servers", "only for clients", "other name", "other host", "revoked", "not dialed"];

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-admission-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_certificate_is_accepted_exactly_when_no_check_of_its_direction_fails()
    {
        using X509Certificate2 ca = Issue("CN=ca", null, isAuthority: true), otherCa = Issue("CN=ca", null, isAuthority: true), own = Issue("CN=own", ca);
        var revocations = new CertificateRevocationListBuilder();
        revocations.AddEntry([7]);
        string list = Path.Combine(_directory, "crl");
        File.WriteAllBytes(list, revocations.Build(ca, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256));
        (string certificate, string key) = Write(_directory, "own", own);
        (var asServer, var asClient) = TlsSetup.ForPeers(new TlsFiles(certificate, key, Write(_directory, "ca", ca).Certificate, true)
        {
            RevocationFile = list, AllowedCommonNames = ["first", "peer"], AllowedHostnames = ["first.test", "peer.test"],
        });
        var random = new Random(1);
        for (int round = 0; round < 60; round++)
        {
            string[] flaws = [.. random.GetItems(Flaws, random.Next(3)).DistinctBy(static flaw => flaw.Split(" for ")[0])];
            using X509Certificate2 shown = Issue(
                flaws.Contains("other name") ? "CN=Peer" : "CN=peer",
                flaws.Contains("other CA") ? otherCa : ca,
                purpose: flaws.Contains("only for servers") ? ForServers : flaws.Contains("only for clients") ? ForClients : null,
                serial: flaws.Contains("revoked") ? [7] : [8],
                isExpired: flaws.Contains("expired"),
                hosts: [flaws.Contains("other host") ? "other.test" : "peer.test", flaws.Contains("not dialed") ? "else.test" : "dialed.test"]);

            Assert.Equal(flaws.All(static flaw => flaw is "only for clients" or "not dialed"), Accepts(asServer().RemoteCertificateValidationCallback!, shown));
            Assert.Equal(flaws.All(static flaw => flaw is "only for servers"), Accepts(asClient("dialed.test").RemoteCertificateValidationCallback!, shown));
        }

        Assert.False(Accepts(asServer().RemoteCertificateValidationCallback!, null));
    }

    [Theory]
    [InlineData("nothing", false)]
    [InlineData("cert.pem", true)]
    [InlineData("key.pem", true)]
    [InlineData("validity", true)]
    public void A_self_signed_certificate_is_for_all_hosts_and_is_kept_while_it_is_usable(string lost, bool isReplaced)
    {
        string directory = Path.Combine(_directory, "auto");
        TlsFiles Ensure() => SelfSigned.Ensure(directory, ["a.test", "127.0.0.1", "b.test", "a.test"], 3, new TlsFiles("", "", null, false));
        TlsFiles files = Ensure();
        if (lost == "validity")
        {
            using X509Certificate2 expired = Issue("CN=old", null, isExpired: true);
            File.WriteAllText(files.CertificateFile, expired.ExportCertificatePem());
            File.WriteAllText(files.KeyFile, expired.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        }

        string before = File.ReadAllText(files.CertificateFile);
        File.Delete(Path.Combine(directory, lost));

        using var made = X509Certificate2.CreateFromPemFile(Ensure().CertificateFile, files.KeyFile);

        Assert.Equal(isReplaced, made.ExportCertificatePem() != before);
        X509SubjectAlternativeNameExtension names = made.Extensions.OfType<X509SubjectAlternativeNameExtension>().Single();
        Assert.Equal(["a.test", "b.test", "127.0.0.1"], names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(static address => $"{address}")));
        Assert.Equal(
            [ForServers, ForClients], made.Extensions.OfType<X509EnhancedKeyUsageExtension>().Single().EnhancedKeyUsages.Cast<Oid>().Select(oid => oid.Value));
        Assert.InRange((made.NotAfter - made.NotBefore).TotalDays, 3 * 364, 3 * 366);
    }

    [Theory]
    [InlineData(100, false, false)]
    [InlineData(100_000, true, false)]
    [InlineData(100_000, false, true)]
    public void A_changed_file_of_the_same_length_is_noticed(int length, bool isNewer, bool isThorough)
    {
        string path = Path.Combine(_directory, "file");
        var stamp = new FileStamp(path);
        File.WriteAllText(path, new string('a', length));
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        string before = stamp.Read(isThorough: true);
        Assert.Equal(before, stamp.Read(isThorough));

        File.WriteAllText(path, new string('b', length));
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddDays(isNewer ? 1 : 0));

        Assert.NotEqual(before, stamp.Read(isThorough));
    }

    private static bool Accepts(RemoteCertificateValidationCallback validate, X509Certificate2? shown)
    {
        try
        {
            return validate(new object(), shown, null, SslPolicyErrors.None);
        }
        catch (AuthenticationException)
        {
            return false;
        }
    }
}
