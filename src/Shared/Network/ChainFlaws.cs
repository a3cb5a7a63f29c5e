using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

#if VECHE_CLIENT
namespace Veche.Client.Network;
#else
namespace Veche.Hosting.Network;
#endif

/// <summary>What Go's verifier refuses in a chain, and the framework accepts.</summary>
internal static class ChainFlaws
{
    private const string RsaPss = "1.2.840.113549.1.1.10";
    private const string NistHashes = "2.16.840.1.101.3.4.2.";

    /// <summary>RSA with MD2, MD4, MD5 or SHA-1, and DSA or ECDSA with SHA-1.</summary>
    private static readonly string[] WeakSignatures =
    [
        "1.2.840.113549.1.1.2", "1.2.840.113549.1.1.3", "1.2.840.113549.1.1.4", "1.2.840.113549.1.1.5", "1.3.14.3.2.3", "1.3.14.3.2.29",
        "1.2.840.10040.4.3", "1.3.14.3.2.27", "1.2.840.10045.4.1",
    ];

    public static string? Of(X509Chain? chain) => chain is null ? null : Of(chain.ChainElements.Select(static element => element.Certificate).ToList());

    /// <summary>The first flaw and what to do about it; null without any.</summary>
    /// <param name="path">From the certificate to the trust anchor, whose own signature does not matter.</param>
    public static string? Of(List<X509Certificate2> path)
    {
        for (int i = 1; i < path.Count; i++)
        {
            if (HasWeakSignature(path[i - 1]))
            {
                return $"{(i == 1 ? "it" : "an intermediate CA")} is signed with MD5 or SHA-1. Reissue that certificate with SHA-256; its key may stay";
            }

            bool isOldRoot = i == path.Count - 1 && path[i].Version < 3 && path[i].Subject == path[i].Issuer;
            if (!isOldRoot && !path[i].Extensions.OfType<X509BasicConstraintsExtension>().Any())
            {
                return "an issuer has no basic constraints. Reissue the CA's certificate with its subject, its key and basicConstraints=CA:TRUE; "
                    + "what it has issued stays valid";
            }
        }

        return null;
    }

    private static bool HasWeakSignature(X509Certificate2 certificate)
    {
        if (certificate.SignatureAlgorithm.Value is var algorithm and not RsaPss)
        {
            return Array.IndexOf(WeakSignatures, algorithm) >= 0;
        }

        try
        {
            AsnReader signed = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.BER).ReadSequence();
            signed.ReadEncodedValue();
            AsnReader identifier = signed.ReadSequence();
            identifier.ReadObjectIdentifier();
            AsnReader hash = identifier.ReadSequence().ReadSequence(new Asn1Tag(TagClass.ContextSpecific, 0)).ReadSequence();
            return !hash.ReadObjectIdentifier().StartsWith(NistHashes, StringComparison.Ordinal);
        }
        catch (AsnContentException)
        {
            // Parameters that name no hash mean SHA-1 (RFC 4055, section 3.1).
            return true;
        }
    }
}
