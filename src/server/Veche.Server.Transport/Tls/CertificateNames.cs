using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Veche.Server.Tls;

/// <summary>
/// Whom a certificate is about, by the rules of Go's library, on which etcd rests. The framework's own are more generous: they also take a unit, an
/// organisation or an e-mail address for the name.
/// </summary>
internal static class CertificateNames
{
    private const string CommonNameOid = "2.5.4.3";

    /// <summary>The common name of the subject, the last one if there are several; null when there is none.</summary>
    public static string? CommonName(X509Certificate2 certificate)
    {
        string? found = null;
        try
        {
            AsnReader names = new AsnReader(certificate.SubjectName.RawData, AsnEncodingRules.BER).ReadSequence();
            while (names.HasData)
            {
                AsnReader parts = names.ReadSetOf();
                while (parts.HasData)
                {
                    AsnReader part = parts.ReadSequence();
                    if (part.ReadObjectIdentifier() == CommonNameOid)
                    {
                        found = part.ReadCharacterString((UniversalTagNumber)part.PeekTag().TagValue);
                    }
                }
            }

            return found;
        }
        catch (Exception exception) when (exception is AsnContentException or ArgumentException)
        {
            return null;
        }
    }
}
