using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Veche.Server.Tests.Tls;

/// <summary>Makes certificates of every kind that people have.</summary>
internal static class Certificates
{
    public const string ForServers = "1.3.6.1.5.5.7.3.1";
    public const string ForClients = "1.3.6.1.5.5.7.3.2";

    /// <summary>Makes one: signed by itself without an issuer, for everything without a purpose, with a random number unless one is given.</summary>
    public static X509Certificate2 Issue(
        string subject,
        X509Certificate2? issuer,
        bool isAuthority = false,
        string? purpose = null,
        byte[]? serial = null,
        bool isExpired = false,
        params string[] hosts)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        if (purpose is not null)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(purpose)], false));
        }

        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts)
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        if (hosts.Length > 0)
        {
            request.CertificateExtensions.Add(names.Build());
        }

        DateTimeOffset now = DateTimeOffset.UtcNow, end = isExpired ? now.AddDays(-1) : now.AddDays(2);
        if (issuer is null)
        {
            return request.CreateSelfSigned(now.AddDays(-9), end);
        }

        using X509Certificate2 certificate = request.Create(
            issuer.SubjectName,
            X509SignatureGenerator.CreateForECDsa(issuer.GetECDsaPrivateKey()!),
            now.AddDays(-8),
            end,
            serial ?? RandomNumberGenerator.GetBytes(8));
        return certificate.CopyWithPrivateKey(key);
    }

    /// <summary>Writes a certificate, with those that come after it, and its key; returns both paths.</summary>
    public static (string Certificate, string Key) Write(string directory, string name, X509Certificate2 certificate, params X509Certificate2[] between)
    {
        string path = Path.Combine(directory, name);
        File.WriteAllText(path + ".crt", string.Join('\n', between.Prepend(certificate).Select(static one => one.ExportCertificatePem())));
        File.WriteAllText(path + ".key", certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        return (path + ".crt", path + ".key");
    }
}
