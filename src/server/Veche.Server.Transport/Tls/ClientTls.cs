using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting.Network;

namespace Veche.Server.Tls;

/// <summary>TLS for a caller of a cluster, from PEM files.</summary>
internal static class ClientTls
{
    /// <param name="caFile">The only CAs to trust; null for the system's.</param>
    /// <param name="certificateFile">The caller's certificate, and after it the intermediates, which are sent with it. Null for none.</param>
    /// <param name="keyFile">Its key.</param>
    /// <param name="skipsVerification">Accepts any certificate of the server.</param>
    /// <param name="failure">Makes the exception to throw, from the path of the file that cannot be used and the cause.</param>
    public static SslClientAuthenticationOptions Load(
        string? caFile, string? certificateFile, string? keyFile, bool skipsVerification, Func<string, Exception, Exception> failure)
    {
        var options = new SslClientAuthenticationOptions();
        string? reading = null;
        try
        {
            if (certificateFile is not null)
            {
                X509Certificate2Collection chain = CertificateTrust.ReadPem(reading = certificateFile);
                options.ClientCertificateContext =
                    SslStreamCertificateContext.Create(PemCertificate.Load(certificateFile, keyFile), chain, offline: true);
            }

            options.CertificateChainPolicy = CertificateTrust.PolicyFor(caFile is null ? null : CertificateTrust.ReadPem(reading = caFile));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw failure(reading!, exception);
        }

#pragma warning disable CA5359 // That is what the option asks for.
        options.RemoteCertificateValidationCallback = skipsVerification ? static (_, _, _, _) => true : null;
#pragma warning restore CA5359
        return OfflineTls.From(options);
    }
}
