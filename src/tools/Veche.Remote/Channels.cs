using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting.Network;
using Veche.Server.Tls;

namespace Veche.Remote;

/// <summary>Channels to single members, with the certificates of the settings.</summary>
internal static class Channels
{
    private static readonly TimeSpan MostToConnect = TimeSpan.FromSeconds(2);

    public static SocketsHttpHandler NewHandler(ConnectionSettings settings) => new()
    {
        ConnectTimeout = settings.Timeout < MostToConnect ? settings.Timeout : Stretch(MostToConnect, settings),
        AllowAutoRedirect = false,
        ConnectCallback = TcpDialer.ConnectHttpAsync,
        Proxy = new ClusterProxy(HttpClient.DefaultProxy),

        // A watch may be silent for hours: this is how it learns that the other side is gone.
        KeepAlivePingDelay = TimeSpan.FromSeconds(10),
        KeepAlivePingTimeout = PingTimeout(settings),

        // etcd closes connections that ask without a call under way.
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        SslOptions = Tls(settings),
    };

    public static TimeSpan PingTimeout(ConnectionSettings settings) => Stretch(TimeSpan.FromSeconds(5), settings);

    /// <summary>A long <c>--timeout</c> allows for slow handshakes and pings too, as over a bad link to another site.</summary>
    public static TimeSpan Stretch(TimeSpan usual, ConnectionSettings settings) => settings.Timeout / 4 > usual ? settings.Timeout / 4 : usual;

    public static SslClientAuthenticationOptions Tls(ConnectionSettings settings)
    {
        SslClientAuthenticationOptions options = ClientTls.Load(
            settings.AuthorityFile, settings.CertificateFile, settings.KeyFile, settings.SkipVerification,
            static (_, cause) => new CommandFailedException(ExitCode.Usage, $"cannot read the TLS files: {cause.Message}"));
        if (!settings.SkipVerification)
        {
            options.RemoteCertificateValidationCallback = static (sender, shown, chain, errors) =>
            {
                (SslPolicyErrors remaining, string? advice) = CertificateTrust.RemainingErrors(sender, shown, chain, errors);
                return remaining == SslPolicyErrors.None ? true : throw Refusal(chain, remaining, advice);
            };
        }

        return options;
    }

    /// <summary>How long the certificates in --cert are valid; null without any.</summary>
    public static CertificateValidity? OwnCertificate(ConnectionSettings settings) => Tls(settings).ClientCertificateContext is { } own
        ? CertificateValidity.OfChain("cert", [own.TargetCertificate, .. own.IntermediateCertificates])
        : null;

    public static string? ProblemOfOwnCertificate(ConnectionSettings settings) =>
        OwnCertificate(settings)?.ProblemAt(DateTimeOffset.UtcNow) is { } problem ? $"a certificate in --cert {problem}" : null;

    /// <summary>Refuses what the framework would, and says which certificate is out of date.</summary>
    private static AuthenticationException Refusal(X509Chain? chain, SslPolicyErrors errors, string? advice)
    {
        foreach ((int place, X509ChainElement element) in chain?.ChainElements.Index() ?? [])
        {
            if (CertificateValidity.OfChain(string.Empty, [element.Certificate]).ProblemAt(DateTimeOffset.UtcNow) is { } problem)
            {
                return new CertificateOutOfDateException($"{(place == 0 ? "its certificate" : "the certificate of its CA")} {problem}");
            }
        }

        if (advice is not null)
        {
            return new AuthenticationException($"its certificate is refused: {advice}");
        }

        return new AuthenticationException(errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            ? $"its certificate is not trusted: {string.Join(", ", chain?.ChainStatus.Select(static status => status.Status).Distinct() ?? [])}"
            : errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? "its certificate is not valid for this host name or address"
            : "it presented no certificate");
    }
}

/// <summary>A certificate of a member has expired, or is not valid yet.</summary>
internal sealed class CertificateOutOfDateException(string message) : AuthenticationException(message);
