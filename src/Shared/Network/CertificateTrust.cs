using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

#if VECHE_CLIENT
namespace Veche.Client.Network;
#else
namespace Veche.Hosting.Network;
#endif

/// <summary>
/// etcd's rule of trust: every configured CA is a trust anchor, and nothing above it matters. The framework accepts only a chain that ends in a
/// self-signed certificate.
/// </summary>
internal static class CertificateTrust
{
    private const X509ChainStatusFlags EndsElsewhere = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;
    private const string AnyPurpose = "2.5.29.37.0";

    /// <summary>Bounds the chains that are built for the certificates that the other side sends.</summary>
    private const int MaxAlternatives = 4;
    private const int MaxSignatures = 16;

    /// <summary>The certificates in a PEM file, of which there must be one at least.</summary>
    public static X509Certificate2Collection ReadPem(string path)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPemFile(path);
        return certificates.Count > 0 ? certificates : throw new CryptographicException($"{path} contains no certificate");
    }

    /// <summary>A policy that fetches nothing.</summary>
    /// <param name="authorities">The only CAs to trust; null for the system's.</param>
    public static X509ChainPolicy PolicyFor(X509Certificate2Collection? authorities)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (authorities is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(authorities);
        }

        return policy;
    }

    /// <summary>The errors of a handshake that remain under this rule. The arguments are those of a validation callback.</summary>
    /// <returns>With them, what to do about a certificate that the framework alone would accept.</returns>
    public static (SslPolicyErrors Errors, string? Advice) RemainingErrors(object sender, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors)
    {
        if (shown is not X509Certificate2 certificate || chain is null)
        {
            return (errors, null);
        }

        // The handshake has added the purpose, and the intermediates that were sent, to the chain's policy.
        string? flaw = ChainFlaws.Of(chain);
        if ((flaw is not null || errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)) && !Accepts(chain.ChainPolicy, certificate, static _ => false))
        {
            return (errors | SslPolicyErrors.RemoteCertificateChainErrors, flaw);
        }

        errors &= ~SslPolicyErrors.RemoteCertificateChainErrors;
        return errors == SslPolicyErrors.None
            && sender is SslStream { IsServer: false, TargetHostName: { Length: > 0 } host }
            && CertificateHosts.ProblemOf(certificate, host) is { } problem
                ? (SslPolicyErrors.RemoteCertificateNameMismatch, problem)
                : (errors, null);
    }

    /// <summary>Whether a valid chain leads from a certificate to any in the policy's custom trust store, through no revoked CA.</summary>
    public static bool Accepts(X509ChainPolicy policy, X509Certificate2 shown, Func<X509Certificate2, bool> isRevokedCa)
    {
        bool LeadsTo(X509Certificate2Collection authorities) => Apart(policy.ExtraStore).DefaultIfEmpty([]).Take(MaxAlternatives)
            .Any(preferred => Accepts(policy, authorities, preferred, shown, isRevokedCa));

        try
        {
            return Apart(policy.CustomTrustStore).Exists(LeadsTo) || AcceptsByStandIns(policy, shown, isRevokedCa);
        }
        catch (Exception exception) when (exception is CryptographicException or AsnContentException or ArgumentException or InvalidOperationException)
        {
            // A name or an extension is malformed, an extension is there twice, or a certificate ends before it begins.
            return false;
        }
    }

    /// <summary>Finds paths as Go does, by names and signatures alone, and has the framework judge their <see cref="StandIns"/>.</summary>
    private static bool AcceptsByStandIns(X509ChainPolicy policy, X509Certificate2 shown, Func<X509Certificate2, bool> isRevokedCa)
    {
        X509ChainPolicy alone = WithoutPurposeAndStores(policy);
        int signatures = 0;
        return policy.CustomTrustStore.Count > 0 && Continues([shown]);

        bool Continues(List<X509Certificate2> path) =>
            policy.CustomTrustStore.Any(anchor => HasSigned(anchor, path[^1]) && Holds([.. path, anchor]))
            || policy.ExtraStore.Any(sent => !path.Contains(sent) && HasSigned(sent, path[^1]) && Continues([.. path, sent]));

        bool HasSigned(X509Certificate2 issuer, X509Certificate2 child)
        {
            if (!child.IssuerName.RawData.AsSpan().SequenceEqual(issuer.SubjectName.RawData) || isRevokedCa(issuer) || ++signatures > MaxSignatures)
            {
                return false;
            }

            using X509Certificate2 standIn = StandIns.ForIssuer(issuer, child);
            return Accepts(alone, [standIn], [], child, static _ => false);
        }

        bool Holds(List<X509Certificate2> path)
        {
            if (ChainFlaws.Of(path) is not null || !path.TrueForAll(certificate => Allows(certificate, policy.ApplicationPolicy)))
            {
                return false;
            }

            // Revocation was checked with each signature. No list knows the copies.
            X509ChainPolicy ofCopies = WithoutPurposeAndStores(policy);
            ofCopies.RevocationMode = X509RevocationMode.NoCheck;
            List<X509Certificate2> copies = StandIns.ForPath(path);
            bool holds = Accepts(ofCopies, [copies[^1]], [.. copies.Skip(1)], copies[0], static _ => false);
            copies.ForEach(static copy => copy.Dispose());
            return holds;
        }
    }

    private static bool Accepts(
        X509ChainPolicy policy,
        X509Certificate2Collection authorities,
        X509Certificate2Collection preferred,
        X509Certificate2 shown,
        Func<X509Certificate2, bool> isRevokedCa)
    {
        using var chain = new X509Chain { ChainPolicy = WithoutPurposeAndStores(policy) };
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);

        // The framework takes the first issuer that fits. A configured CA comes before another issue of it that the other side has sent.
        chain.ChainPolicy.ExtraStore.AddRange(authorities);
        chain.ChainPolicy.ExtraStore.AddRange(preferred);
        chain.ChainPolicy.ExtraStore.AddRange(policy.ExtraStore);
        chain.Build(shown);
        return Reaches(chain, authorities, policy.ApplicationPolicy, isRevokedCa);
    }

    /// <summary>Whether a chain that is built already is valid up to one of the CAs. If not, another chain of its certificate may be.</summary>
    public static bool Reaches(X509Chain chain, X509Certificate2Collection authorities, OidCollection purposes, Func<X509Certificate2, bool> isRevokedCa)
    {
        for (int i = 0; i < chain.ChainElements.Count; i++)
        {
            X509ChainElement element = chain.ChainElements[i];
            if (element.ChainElementStatus.Any(static found => (found.Status & ~EndsElsewhere) != 0)
                || !Allows(element.Certificate, purposes)
                || (i > 0 && isRevokedCa(element.Certificate)))
            {
                return false;
            }

            // By content: the framework's own comparison looks only at issuer and number, which anybody can copy.
            if (authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)))
            {
                // OpenSSL does not check the dates of the last certificate in a partial chain.
                DateTime now = DateTime.UtcNow;
                return element.Certificate.NotBefore.ToUniversalTime() <= now && now <= element.Certificate.NotAfter.ToUniversalTime()
                    && ChainFlaws.Of(chain.ChainElements.Take(i + 1).Select(static one => one.Certificate).ToList()) is null;
            }
        }

        return false;
    }

    /// <summary>Unlike the framework, this knows anyExtendedKeyUsage, and ignores Microsoft's application policies.</summary>
    private static bool Allows(X509Certificate2 certificate, OidCollection purposes) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(usage =>
            purposes.Cast<Oid>().All(purpose => usage.EnhancedKeyUsages.Cast<Oid>().Any(given => given.Value == purpose.Value || given.Value == AnyPurpose)));

    private static X509ChainPolicy WithoutPurposeAndStores(X509ChainPolicy given)
    {
        var policy = new X509ChainPolicy
        {
            DisableCertificateDownloads = given.DisableCertificateDownloads,
            RevocationFlag = given.RevocationFlag,
            RevocationMode = given.RevocationMode,
            TrustMode = given.TrustMode,
            UrlRetrievalTimeout = given.UrlRetrievalTimeout,
            VerificationFlags = given.VerificationFlags,
            VerificationTime = given.VerificationTime,
            VerificationTimeIgnored = given.VerificationTimeIgnored,
        };
        foreach (Oid required in given.CertificatePolicy)
        {
            policy.CertificatePolicy.Add(required);
        }

        return policy;
    }

    /// <summary>
    /// CAs in sets in which each has a name of its own. One that was made anew or cross-signed is usually listed beside its other issue, and the
    /// framework tries only one of two that both may have signed.
    /// </summary>
    private static List<X509Certificate2Collection> Apart(X509Certificate2Collection authorities)
    {
        List<X509Certificate2Collection> sets = [];
        foreach (X509Certificate2 authority in authorities)
        {
            X509Certificate2Collection? set = sets.Find(set =>
                !set.Any(other => other.SubjectName.RawData.AsSpan().SequenceEqual(authority.SubjectName.RawData)));
            if (set is null)
            {
                sets.Add(set = []);
            }

            set.Add(authority);
        }

        return sets;
    }
}
