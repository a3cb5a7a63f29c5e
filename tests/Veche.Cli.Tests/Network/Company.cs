using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Veche.Hosting;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Cli.Tests.Network;

/// <summary>
/// Certificates and names, for a row of the table to change: a root, an issuing CA and a leaf. Every certificate has URLs for its issuer, OCSP and a
/// revocation list, which lead to a listener that counts its connections.
/// </summary>
internal sealed class Company : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-company-").FullName;
    private readonly TcpListener _urls = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<IDisposable> _owned = [];
    private readonly Task _counting;
    private int _fetches;

    public Company()
    {
        _urls.Start();
        _counting = CountAsync();
        Host = $"member.{Domain}";
        Root = Ca("root", issuer: null);
        Issuing = Ca("issuing", Root);
        Leaf = Issue(Issuing);
        Sent = [Issuing];
        Trusted = [Root];
    }

    public string Domain { get; } = $"d{Guid.NewGuid():N}.test";

    public string Host { get; set; }

    /// <summary>What DNS lists before the host's working address, and drops packets.</summary>
    public IPAddress[] Silent { get; set; } = [];

    /// <summary>The same, and refuses connections.</summary>
    public IPAddress[] Closed { get; set; } = [];

    public X509Certificate2 Root { get; }

    public X509Certificate2 Issuing { get; }

    public X509Certificate2 Leaf { get; set; }

    public X509Certificate2[] Sent { get; set; }

    public X509Certificate2[] Trusted { get; set; }

    public Func<AsymmetricAlgorithm, string> EncodeKey { get; set; } = static key => key.ExportPkcs8PrivateKeyPem();

    public Func<string, string> EditFile { get; set; } = static text => text;

    public HashAlgorithmName Hash { get; set; } = HashAlgorithmName.SHA256;

    public bool HasKeyInCertificateFile { get; set; }

    public byte[]? RevocationFile { get; set; }

    public int Fetches => Volatile.Read(ref _fetches);

    public static byte[] Crl(X509Certificate2 issuer, params X509Certificate2[] revoked)
    {
        var list = new CertificateRevocationListBuilder();
        Array.ForEach(revoked, certificate => list.AddEntry(certificate.SerialNumberBytes.Span));
        return list.Build(issuer, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256);
    }

    public static byte[] Pem(params byte[][] lists) =>
        Encoding.ASCII.GetBytes(string.Concat(lists.Select(static list => PemEncoding.WriteString("X509 CRL", list) + "\n")));

    public static AsymmetricAlgorithm KeyOf(X509Certificate2 certificate) =>
        (AsymmetricAlgorithm?)certificate.GetRSAPrivateKey() ?? certificate.GetECDsaPrivateKey()!;

    public X509Certificate2 Ca(string name, X509Certificate2? issuer, AsymmetricAlgorithm? key = null, int days = 90, params X509Extension[] with) =>
        Sign($"O={name}", issuer, key, days, [X509BasicConstraintsExtension.CreateForCertificateAuthority(), .. with]);

    public X509Certificate2 Issue(
        X509Certificate2? issuer, AsymmetricAlgorithm? key = null, string? host = null, int days = 90, string subject = "O=leaf", X509Extension? with = null)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host ?? Host);
        return Sign(subject, issuer, key, days, with is null ? [names.Build()] : [names.Build(), with]);
    }

    public TlsFiles Write(string name = "own")
    {
        static string Joined(X509Certificate2[] all) => string.Concat(all.Select(static one => one.ExportCertificatePem() + "\n"));
        string Save(string extension, byte[] content)
        {
            string path = Path.Combine(_directory, $"{name}.{extension}");
            File.WriteAllBytes(path + ".new", content);
            File.Move(path + ".new", path, overwrite: true);
            return path;
        }

        string SaveText(string extension, string text) => Save(extension, Encoding.UTF8.GetBytes(EditFile(text)));
        TestNames.Add(Host, [.. Silent, .. Closed, IPAddress.Loopback]);
        string key = EncodeKey(KeyOf(Leaf)) + "\n";
        string certificate = SaveText("crt", (HasKeyInCertificateFile ? key : string.Empty) + Joined([Leaf, .. Sent]));
        return new TlsFiles(certificate, HasKeyInCertificateFile ? certificate : SaveText("key", key), SaveText("ca", Joined(Trusted)), true)
        {
            RevocationFile = RevocationFile is null ? null : Save("crl", RevocationFile),
        };
    }

    /// <summary>What the manual has an application write, for the client and the embedded engine.</summary>
    public static PeerTls InCode(TlsFiles files)
    {
        X509Certificate2 own = PemCertificate.Load(files.CertificateFile, files.KeyFile);
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(files.TrustedCaFile!);
        trust.ExtraStore.ImportFromPemFile(files.CertificateFile);
        return new PeerTls(
            Server: () => new() { ServerCertificate = own, CertificateChainPolicy = trust },
            Client: host => new() { TargetHost = host, ClientCertificates = [own], CertificateChainPolicy = trust });
    }

    /// <summary>A member's URL, with the host's name.</summary>
    public Uri Named(Uri url) => new($"{url.Scheme}://{Host}:{url.Port}");

    public void Silence(int port) => _owned.AddRange(Silent.Select(address => new SilentListener(new IPEndPoint(address, port))));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _counting);
        _stop.Dispose();
        _urls.Dispose();
        _owned.ForEach(static one => one.Dispose());
        Directory.Delete(_directory, recursive: true);
    }

    public X509Certificate2 Sign(string subject, X509Certificate2? issuer, AsymmetricAlgorithm? key, int days, X509Extension[] extensions)
    {
        key ??= ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new X500DistinguishedName(subject), new PublicKey(key), Hash);
        string[] urls = [$"http://{_urls.LocalEndpoint}/{Guid.NewGuid()}"];
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(urls, urls));
        request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension(urls));
        Array.ForEach(extensions, request.CertificateExtensions.Add);
        AsymmetricAlgorithm signer = issuer is null ? key : KeyOf(issuer);
        using X509Certificate2 signed = request.Create(
            issuer?.SubjectName ?? request.SubjectName,
            new AnyHashSigner(signer, isPss: true),
            DateTimeOffset.UtcNow.AddDays(-9),
            DateTimeOffset.UtcNow.AddDays(days),
            RandomNumberGenerator.GetBytes(16));
        X509Certificate2 certificate = key is RSA own ? signed.CopyWithPrivateKey(own) : signed.CopyWithPrivateKey((ECDsa)key);
        _owned.AddRange([key, certificate]);
        return certificate;
    }

    private async Task CountAsync()
    {
        while (true)
        {
            using Socket fetch = await _urls.AcceptSocketAsync(_stop.Token);
            Interlocked.Increment(ref _fetches);
        }
    }
}
