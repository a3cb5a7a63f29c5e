using System.Security.Cryptography;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Veche.Hosting;
using Veche.Hosting.Network;
using Veche.Hosting.Peers;
using Veche.Server.Options;

namespace Veche.Server.Tls;

/// <summary>TLS towards clients and members, from files that are looked at anew with every connection.</summary>
internal static class TlsSetup
{
    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    /// <exception cref="ServerStartException">A file cannot be read or is no certificate.</exception>
    public static TlsHandshakeCallbackOptions ForClients(TlsFiles files, Action<string>? trouble = null) =>
        ForClients(new TlsSource(files, string.Empty, trouble));

    public static TlsHandshakeCallbackOptions ForClients(TlsSource source)
    {
        TlsFiles files = source.Files;
        CipherSuitesPolicy? ciphers = CipherSuites.PolicyFor(files.CipherSuites);
        var connections = new RevocableConnections(source);

        // Later versions of .NET may otherwise skip the validation callback for a resumed session (dotnet/runtime#133174).
        AppContext.SetSwitch("System.Net.Security.RevalidateCertificateOnTlsResume", true);
        return new TlsHandshakeCallbackOptions
        {
            // After a restart all clients connect at once. A handshake that is dropped in that queue only comes again.
            HandshakeTimeout = TimeSpan.FromSeconds(30),

            // After a HelloRetryRequest the framework asks again, and fails the handshake if it gets another validation callback.
            OnConnection = context =>
                ValueTask.FromResult(context.Connection?.Features.Get<SslServerAuthenticationOptions>() ?? OptionsFor(context.Connection)),
        };

        SslServerAuthenticationOptions OptionsFor(ConnectionContext? connection)
        {
            TlsMaterial material = source.Current;
            SslServerAuthenticationOptions options = ServerSide(files, material, ciphers);
            options.ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];
            if (files.RequireClientCertificate)
            {
                options.AllowTlsResume = SentChains.Shared.HasRoom();
                options.RemoteCertificateValidationCallback = WithSentChains(options.RemoteCertificateValidationCallback!);
            }

            if (connection is { ConnectionClosed: var closed })
            {
                options.RemoteCertificateValidationCallback = Then(
                    options.RemoteCertificateValidationCallback!,
                    (_, chain) => connections.Add(chain, material, PurposeOfClients(files), () => !closed.IsCancellationRequested, connection.Abort));
                connection.Features.Set(options);
            }

            return options;
        }
    }

    /// <exception cref="ServerStartException">A file cannot be read or is no certificate.</exception>
    public static PeerTls ForPeers(TlsFiles files, Action<string>? trouble = null) => ForPeers(new TlsSource(files, "peer-", trouble));

    public static PeerTls ForPeers(TlsSource source)
    {
        TlsFiles files = source.Files;
        CipherSuitesPolicy? ciphers = CipherSuites.PolicyFor(files.CipherSuites);
        var connections = new RevocableConnections(source);
        return new PeerTls(Server, Client)
        {
            // As in etcd, the flags decide.
            AllowsMembersWithoutCertificate = true,
        };

        SslServerAuthenticationOptions Server()
        {
            TlsMaterial material = source.Current;
            SslServerAuthenticationOptions options = ServerSide(files, material, ciphers);
            options.RemoteCertificateValidationCallback = Tracked(options.RemoteCertificateValidationCallback!, material, PurposeOfClients(files));
            return options;
        }

        SslClientAuthenticationOptions Client(string host)
        {
            TlsMaterial material = source.Current;
            SslClientAuthenticationOptions options = ClientSide(files, material, ciphers, host);
            Oid? purpose = files is { IsSelfSigned: false, TrustedCaFile: not null } ? ServerAuthentication : null;
            options.RemoteCertificateValidationCallback = Tracked(options.RemoteCertificateValidationCallback!, material, purpose);
            return options;
        }

        RemoteCertificateValidationCallback Tracked(RemoteCertificateValidationCallback validate, TlsMaterial material, Oid? purpose) => Then(validate, (sender, chain) =>
        {
            if (sender is PeerTlsStream stream)
            {
                connections.Add(chain, material, purpose, () => stream.IsOpen, stream.Abort);
            }
        });
    }

    private static Oid? PurposeOfClients(TlsFiles files) => files is { RequireClientCertificate: true, TrustedCaFile: not null } ? ClientAuthentication : null;

    private static RemoteCertificateValidationCallback Then(RemoteCertificateValidationCallback validate, Action<object, X509Chain?> accepted) =>
        (sender, certificate, chain, errors) =>
        {
            if (!validate(sender, certificate, chain, errors))
            {
                return false;
            }

            accepted(sender, chain);
            return true;
        };

    private static RemoteCertificateValidationCallback WithSentChains(RemoteCertificateValidationCallback validate) => (sender, certificate, chain, errors) =>
    {
        if (certificate is not X509Certificate2 leaf || chain is null)
        {
            return validate(sender, certificate, chain, errors);
        }

        SentChains.Shared.Complete(leaf, chain);
        return Then(validate, (_, _) => SentChains.Shared.Remember(leaf, chain))(sender, certificate, chain, errors);
    };

    private static SslServerAuthenticationOptions ServerSide(TlsFiles files, TlsMaterial material, CipherSuitesPolicy? ciphers) => new()
    {
        ServerCertificateContext = material.Context,

        // A resumed session lacks the intermediate CAs that came with the other side's certificate: see SentChains.
        AllowTlsResume = !files.RequireClientCertificate,
        ClientCertificateRequired = files.RequireClientCertificate,
        CertificateChainPolicy = material.NewPolicy(),
        EnabledSslProtocols = files.Protocols,
        CipherSuitesPolicy = ciphers,
        RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            !files.RequireClientCertificate
            || IsFine(
                "client certificate authentication failed",
                WhyNot(files, material, certificate as X509Certificate2, chain, shown => material.TrustsChain(shown, chain, ClientAuthentication))),
    };

    private static SslClientAuthenticationOptions ClientSide(TlsFiles files, TlsMaterial material, CipherSuitesPolicy? ciphers, string host) => new()
    {
        TargetHost = host,
        ClientCertificateContext = material.ClientContext,
        AllowTlsResume = false,
        CertificateChainPolicy = material.NewPolicy(),
        EnabledSslProtocols = files.Protocols,
        CipherSuitesPolicy = ciphers,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>

            // Certificates that members made themselves say nothing about who they are: as in etcd, they only hide what is said.
            files.IsSelfSigned
            || IsFine("the member's certificate is refused", errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                ? $"it is not for {host}"
                : WhyNot(files, material, certificate as X509Certificate2, chain, shown => files.TrustedCaFile is null
                    ? errors == SslPolicyErrors.None && ChainFlaws.Of(chain) is null
                    : material.TrustsChain(shown, chain, ServerAuthentication))
                ?? CertificateHosts.ProblemOf((X509Certificate2)certificate!, host)),
    };

    /// <summary>What is wrong with a certificate; null when nothing is.</summary>
    private static string? WhyNot(TlsFiles files, TlsMaterial material, X509Certificate2? shown, X509Chain? chain, Func<X509Certificate2, bool> isTrusted) =>
        shown is null ? "none was shown"
        : CertificateValidity.OfChain(string.Empty, [shown]).ProblemAt(DateTimeOffset.UtcNow) is { } outOfDate ? $"it {outOfDate}"
        : !isTrusted(shown) ? ChainFlaws.Of(chain) ?? "no trusted CA has signed it, or a CA in its chain has expired, or its key usage does not allow this"
        : !IsAllowed(files, shown) ? $"the name '{SafeText.Name(CertificateNames.CommonName(shown))}' is not among those that are allowed"
        : material.IsRevoked(CertificateSerial.Of(shown)) ? "it was revoked"
        : null;

    /// <summary>
    /// True without a reason against it. With one the connection ends here, and whoever waits for it learns why, in the words that people
    /// who run etcd search its logs for.
    /// </summary>
    /// <exception cref="AuthenticationException">There is a reason.</exception>
    private static bool IsFine(string what, string? whyNot) =>
        whyNot is null ? true : throw new AuthenticationException($"{what} (remote error: tls: bad certificate): {whyNot}");

    private static bool IsAllowed(TlsFiles files, X509Certificate2 shown) =>
        (files.AllowedCommonNames.Count == 0 || files.AllowedCommonNames.Contains(CertificateNames.CommonName(shown), StringComparer.Ordinal))
        && (files.AllowedHostnames.Count == 0 || files.AllowedHostnames.Any(host => CertificateHosts.IsFor(shown, host)));
}
