using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Veche.Server.Tls;

/// <summary>A certificate with a private key that TLS can use.</summary>
internal static class PemCertificate
{
    private const string Ed25519 = "1.3.101.112";

    public static X509Certificate2 Load(string certificateFile, string? keyFile)
    {
        X509Certificate2 certificate = WithKey(File.ReadAllText(certificateFile), File.ReadAllText(keyFile ?? certificateFile));
        if (!OperatingSystem.IsWindows())
        {
            return certificate;
        }

        // Windows does the handshake in another process, which cannot use a key that is only in this one's memory. An import puts it into the key store.
        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        }
    }

    private static X509Certificate2 WithKey(string certificatePem, string keyPem)
    {
        using var alone = X509Certificate2.CreateFromPem(certificatePem);
        if (alone.GetKeyAlgorithm() == Ed25519)
        {
            throw new CryptographicException(".NET's TLS cannot sign with an Ed25519 key; issue the certificate for an ECDSA or RSA key");
        }

        if (keyPem.Contains("BEGIN ENCRYPTED", StringComparison.Ordinal) || keyPem.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
        {
            throw new CryptographicException("the key is encrypted; decrypt it with `openssl pkey -in FILE -out NEW-FILE`");
        }

        byte[] key = PemBlocks.In(keyPem).Find(static block => block.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal)).Der
            ?? throw new CryptographicException("the key file contains no private key in PEM");
        return X509Certificate2.CreateFromPem(certificatePem, PemEncoding.Write(LabelOf(key), key));
    }

    /// <summary>Go tells PKCS #1, SEC 1 and PKCS #8 apart by content, so keys that work with etcd may have any label.</summary>
    private static string LabelOf(byte[] key)
    {
        try
        {
            AsnReader fields = new AsnReader(key, AsnEncodingRules.BER).ReadSequence();
            fields.ReadInteger();
            return (UniversalTagNumber)fields.PeekTag().TagValue switch
            {
                UniversalTagNumber.Integer => "RSA PRIVATE KEY",
                UniversalTagNumber.OctetString => "EC PRIVATE KEY",
                _ => "PRIVATE KEY",
            };
        }
        catch (AsnContentException exception)
        {
            throw new CryptographicException("the key is not in PKCS #1, SEC 1 or PKCS #8 format", exception);
        }
    }
}
