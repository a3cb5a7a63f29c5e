using System.Security.Cryptography.X509Certificates;

namespace Veche.Server.Tls;

/// <summary>A certificate with a private key that TLS can use.</summary>
internal static class PemCertificate
{
    public static X509Certificate2 Load(string certificateFile, string? keyFile)
    {
        var certificate = X509Certificate2.CreateFromPemFile(certificateFile, keyFile);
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
}
