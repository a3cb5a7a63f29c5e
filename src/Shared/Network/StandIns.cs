using System.Formats.Asn1;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

#if VECHE_CLIENT
namespace Veche.Client.Network;
#else
namespace Veche.Hosting.Network;
#endif

/// <summary>
/// Copies of certificates without what OpenSSL refuses and Go ignores: the key identifier or serial number of a CA that has since been renewed with its
/// key, and a common name such as <c>ann.smith</c> under a constraint on DNS names. They let the framework check everything else.
/// </summary>
internal static class StandIns
{
    private const string CommonName = "2.5.4.3";
    private const string NameConstraints = "2.5.29.30";

    /// <summary>For checking one signature: it has the issuer's name and key, fits what the child names, and constrains no names.</summary>
    public static X509Certificate2 ForIssuer(X509Certificate2 issuer, X509Certificate2 child)
    {
        X509AuthorityKeyIdentifierExtension? named = child.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault();
        byte[] keyId = (named?.KeyIdentifier ?? issuer.SerialNumberBytes).ToArray();

        // With an issuer of another key identifier it is not taken for self-signed, so the chain ends at it and its own signature is never checked.
        var request = new CertificateRequest(issuer.SubjectName, issuer.PublicKey, HashAlgorithmName.SHA256);
        Extend(request, ExtensionsOf(issuer).Where(static extension => extension.Oid?.Value != NameConstraints), keyId, SHA256.HashData(keyId));
        using var anyKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return request.Create(
            named?.NamedIssuer ?? issuer.IssuerName,
            X509SignatureGenerator.CreateForECDsa(anyKey),
            issuer.NotBefore,
            issuer.NotAfter,
            (named?.SerialNumber ?? issuer.SerialNumberBytes).Span);
    }

    /// <summary>For checking the dates and constraints of a path whose signatures are verified: all of it, signed anew with a throwaway key.</summary>
    public static List<X509Certificate2> ForPath(List<X509Certificate2> path)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        List<X509Certificate2> copies = [];
        for (int i = 0; i < path.Count; i++)
        {
            int issuer = Math.Min(i + 1, path.Count - 1);
            var request = new CertificateRequest(i == 0 ? WithoutDots(path[i].SubjectName) : path[i].SubjectName, key, HashAlgorithmName.SHA256);
            Extend(request, ExtensionsOf(path[i]), [(byte)i], [(byte)issuer]);
            copies.Add(request.Create(path[issuer].SubjectName, X509SignatureGenerator.CreateForECDsa(key), path[i].NotBefore, path[i].NotAfter, [1, (byte)i]));
        }

        return copies;
    }

    /// <summary>A copy has version 3, so that of an older anchor must say that it is a CA. <see cref="ChainFlaws"/> refuses such an intermediate.</summary>
    private static IEnumerable<X509Extension> ExtensionsOf(X509Certificate2 certificate) => certificate.Version < 3
        ? [X509BasicConstraintsExtension.CreateForCertificateAuthority()]
        : certificate.Extensions.Where(static extension => extension is not (X509SubjectKeyIdentifierExtension or X509AuthorityKeyIdentifierExtension));

    private static void Extend(CertificateRequest request, IEnumerable<X509Extension> extensions, byte[] keyId, byte[] issuerKeyId)
    {
        extensions.ToList().ForEach(request.CertificateExtensions.Add);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(keyId, critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(issuerKeyId));
    }

    /// <summary>OpenSSL takes a common name for a host name only if it has a dot.</summary>
    private static X500DistinguishedName WithoutDots(X500DistinguishedName subject)
    {
        byte[] encoded = [.. subject.RawData];
        for (AsnReader names = new AsnReader(encoded, AsnEncodingRules.BER).ReadSequence(); names.HasData;)
        {
            for (AsnReader parts = names.ReadSetOf(); parts.HasData;)
            {
                AsnReader part = parts.ReadSequence();
                if (part.ReadObjectIdentifier() == CommonName)
                {
                    MemoryMarshal.AsMemory(part.PeekContentBytes()).Span.Replace((byte)'.', (byte)'-');
                }
            }
        }

        return new X500DistinguishedName(encoded);
    }
}
