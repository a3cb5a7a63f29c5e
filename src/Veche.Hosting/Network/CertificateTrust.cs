using System.Net.Security;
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
    public static bool Accepts(X509ChainPolicy policy, X509Certificate2 shown, Func<X509Certificate2, bool> isRevokedCa) =>
        Apart(policy.CustomTrustStore).Exists(authorities => Accepts(policy, authorities, shown, isRevokedCa));

    private static bool Accepts(
        X509ChainPolicy policy, X509Certificate2Collection authorities, X509Certificate2 shown, Func<X509Certificate2, bool> isRevokedCa)
    {
        using var chain = new X509Chain { ChainPolicy = policy.Clone() };
        chain.ChainPolicy.CustomTrustStore.Clear();
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);

        // A configured CA comes before another issue of it that the other side has sent.
        chain.ChainPolicy.ExtraStore.Clear();
        chain.ChainPolicy.ExtraStore.AddRange(authorities);
        chain.ChainPolicy.ExtraStore.AddRange(policy.ExtraStore);
        chain.Build(shown);
        for (int i = 0; i < chain.ChainElements.Count; i++)
        {
            X509ChainElement element = chain.ChainElements[i];
            if (element.ChainElementStatus.Any(static found => (found.Status & ~EndsElsewhere) != 0) || (i > 0 && isRevokedCa(element.Certificate)))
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

    /// <summary>
    /// Authorities in sets in which each has a name of its own. An authority that was made anew under its old name is usually listed beside the old one,
    /// and the framework tries only one of two that both may have signed.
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
