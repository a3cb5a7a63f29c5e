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
    public static SslPolicyErrors RemainingErrors(X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors)
    {
        if (!errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) || shown is not X509Certificate2 certificate || chain is null)
        {
            return errors;
        }

        // The handshake has added the purpose, and the intermediates that were sent, to the chain's policy.
        return Accepts(chain.ChainPolicy, certificate, static _ => false) ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors : errors;
    }

    /// <summary>Whether a valid chain leads from a certificate to any in the policy's custom trust store, through no revoked CA.</summary>
    public static bool Accepts(X509ChainPolicy policy, X509Certificate2 shown, Func<X509Certificate2, bool> isRevokedCa)
    {
        bool LeadsTo(X509Certificate2Collection authorities) => Apart(policy.ExtraStore).DefaultIfEmpty([]).Take(MaxAlternatives)
            .Any(preferred => Accepts(policy, authorities, preferred, shown, isRevokedCa));

        bool LeadsToRenewed(X509Certificate2 child, X509Certificate2 authority)
        {
            using X509Certificate2? standIn = isRevokedCa(authority) ? null : StandInFor(authority, child);
            return standIn is not null && LeadsTo([standIn]);
        }

        try
        {
            return Apart(policy.CustomTrustStore).Exists(LeadsTo)
                || policy.ExtraStore.Prepend(shown).Take(MaxAlternatives).Any(child => policy.CustomTrustStore.Any(ca => LeadsToRenewed(child, ca)));
        }
        catch (CryptographicException)
        {
            // An extension is malformed.
            return false;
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
        for (int i = 0; i < chain.ChainElements.Count; i++)
        {
            X509ChainElement element = chain.ChainElements[i];
            if (element.ChainElementStatus.Any(static found => (found.Status & ~EndsElsewhere) != 0)
                || !Allows(element.Certificate, policy.ApplicationPolicy)
                || (i > 0 && isRevokedCa(element.Certificate)))
            {
                return false;
            }

            // By content: the framework's own comparison looks only at issuer and number, which anybody can copy.
            if (authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)))
            {
                // OpenSSL does not check the dates of the last certificate in a partial chain.
                DateTime now = DateTime.UtcNow;
                return element.Certificate.NotBefore.ToUniversalTime() <= now && now <= element.Certificate.NotAfter.ToUniversalTime();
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
    /// A CA that was renewed with its key has a new serial number, and may have a new key identifier. OpenSSL then no longer takes it for the issuer of a
    /// certificate that names the old ones. The stand-in has the CA's name, key, dates and limits, and fits what the child names.
    /// </summary>
    /// <returns>Null when the child names another issuer, or has no authority key identifier.</returns>
    private static X509Certificate2? StandInFor(X509Certificate2 authority, X509Certificate2 child)
    {
        if (!child.IssuerName.RawData.AsSpan().SequenceEqual(authority.SubjectName.RawData)
            || child.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault() is not { KeyIdentifier: not { IsEmpty: true } } named)
        {
            return null;
        }

        var request = new CertificateRequest(authority.SubjectName, authority.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in authority.Extensions)
        {
            if (extension is not (X509SubjectKeyIdentifierExtension or X509AuthorityKeyIdentifierExtension))
            {
                request.CertificateExtensions.Add(extension);
            }
        }

        // With an issuer of another key identifier it is not taken for self-signed, so the chain ends at it and its own signature is never checked.
        ReadOnlySpan<byte> keyId = (named.KeyIdentifier ?? authority.SerialNumberBytes).Span;
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(keyId, critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(SHA256.HashData(keyId)));
        using var anyKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return request.Create(
            named.NamedIssuer ?? authority.IssuerName,
            X509SignatureGenerator.CreateForECDsa(anyKey),
            authority.NotBefore,
            authority.NotAfter,
            (named.SerialNumber ?? authority.SerialNumberBytes).Span);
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
