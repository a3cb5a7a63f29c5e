using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

#if VECHE_CLIENT
namespace Veche.Client.Network;
#else
namespace Veche.Hosting.Network;
#endif

/// <summary>
/// Copies of TLS options with which a handshake downloads no certificate, and follows <see cref="CertificateTrust"/>. By default the framework fetches
/// the issuer URLs in the certificates of both sides, before any callback, and waits 15 s for each.
/// </summary>
internal static class OfflineTls
{
    private const string AuthorityInformationAccess = "1.3.6.1.5.5.7.1.1";

    public static SslClientAuthenticationOptions From(SslClientAuthenticationOptions given)
    {
        var options = new SslClientAuthenticationOptions
        {
            AllowRenegotiation = given.AllowRenegotiation,
            ApplicationProtocols = given.ApplicationProtocols,
            CertificateRevocationCheckMode = given.CertificateRevocationCheckMode,
            CipherSuitesPolicy = given.CipherSuitesPolicy,
            EnabledSslProtocols = given.EnabledSslProtocols,
            EncryptionPolicy = given.EncryptionPolicy,
            AllowTlsResume = given.AllowTlsResume,
            TargetHost = given.TargetHost,
            ClientCertificates = given.ClientCertificates,
            ClientCertificateContext = given.ClientCertificateContext,
            LocalCertificateSelectionCallback = given.LocalCertificateSelectionCallback,
            CertificateChainPolicy = PolicyFrom(given.CertificateChainPolicy, given.CertificateRevocationCheckMode, given.ClientCertificateContext),
            RemoteCertificateValidationCallback = given.RemoteCertificateValidationCallback ?? Validate,
        };
#if NET10_0_OR_GREATER
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows())
        {
            options.AllowRsaPkcs1Padding = given.AllowRsaPkcs1Padding;
            options.AllowRsaPssPadding = given.AllowRsaPssPadding;
        }
#endif

        if (given is { ClientCertificateContext: null, LocalCertificateSelectionCallback: null, ClientCertificates: [var only] }
            && ContextFor(only, given.CertificateChainPolicy) is { } context)
        {
            options.ClientCertificates = null;
            options.ClientCertificateContext = context;
        }

        return options;
    }

    public static SslServerAuthenticationOptions From(SslServerAuthenticationOptions given)
    {
        var options = new SslServerAuthenticationOptions
        {
            AllowRenegotiation = given.AllowRenegotiation,
            ApplicationProtocols = given.ApplicationProtocols,
            CertificateRevocationCheckMode = given.CertificateRevocationCheckMode,
            CipherSuitesPolicy = given.CipherSuitesPolicy,
            EnabledSslProtocols = given.EnabledSslProtocols,
            EncryptionPolicy = given.EncryptionPolicy,

            // A resumed session lacks the client's intermediates.
            AllowTlsResume = given.AllowTlsResume && !given.ClientCertificateRequired,
            ClientCertificateRequired = given.ClientCertificateRequired,
            ServerCertificate = given.ServerCertificate,
            ServerCertificateContext = given.ServerCertificateContext ?? ContextFor(given.ServerCertificate, given.CertificateChainPolicy),
            ServerCertificateSelectionCallback = given.ServerCertificateSelectionCallback,
            CertificateChainPolicy = PolicyFrom(given.CertificateChainPolicy, given.CertificateRevocationCheckMode, given.ServerCertificateContext),
            RemoteCertificateValidationCallback = given.RemoteCertificateValidationCallback,
        };
#if NET10_0_OR_GREATER
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows())
        {
            options.AllowRsaPkcs1Padding = given.AllowRsaPkcs1Padding;
            options.AllowRsaPssPadding = given.AllowRsaPssPadding;
        }
#endif

        if (given.ClientCertificateRequired)
        {
            options.RemoteCertificateValidationCallback ??= Validate;
        }

        return options;
    }

    private static X509ChainPolicy? PolicyFrom(X509ChainPolicy? given, X509RevocationMode revocation, SslStreamCertificateContext? own)
    {
        if (given is null && own is not null)
        {
            // The context may hold an SslCertificateTrust, which cannot be read. A policy would replace those CAs by the system's.
            return null;
        }

        X509ChainPolicy policy = given?.Clone() ?? new X509ChainPolicy { RevocationMode = revocation };
        policy.DisableCertificateDownloads = true;
        return policy;
    }

    /// <summary>Null for a certificate that names no URL.</summary>
    private static SslStreamCertificateContext? ContextFor(X509Certificate? own, X509ChainPolicy? policy) =>
        own is X509Certificate2 { HasPrivateKey: true } certificate && certificate.Extensions[AuthorityInformationAccess] is not null
            ? SslStreamCertificateContext.Create(certificate, policy?.ExtraStore, offline: true)
            : null;

    /// <exception cref="AuthenticationException">The certificate is refused. Returning false would hide why.</exception>
    private static bool Validate(object sender, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors)
    {
        (SslPolicyErrors remaining, string? advice) = CertificateTrust.RemainingErrors(sender, shown, chain, errors);
        if (remaining == SslPolicyErrors.None)
        {
            return true;
        }

        string reason = remaining == SslPolicyErrors.RemoteCertificateChainErrors && chain is not null
            ? string.Join(", ", chain.ChainStatus.Select(static status => status.Status).Distinct())
            : remaining.ToString();
        throw new AuthenticationException($"The remote certificate is invalid: {advice ?? reason}");
    }
}
