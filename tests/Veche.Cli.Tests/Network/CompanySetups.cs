using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static Veche.Cli.Tests.Network.Company;

namespace Veche.Cli.Tests.Network;

/// <summary>The table of certificates and names.</summary>
internal static class CompanySetups
{
    public static readonly Dictionary<string, Action<Company>> Working = new()
    {
        ["signed by the root"] = static it => Show(it, it.Issue(it.Root)),
        ["an intermediate is sent"] = static it => it.Sent = [it.Issuing],
        ["self-signed"] = static it =>
        {
            Show(it, it.Issue(issuer: null));
            it.Trusted = [it.Leaf];
        },
        ["only the intermediate is trusted"] = static it =>
        {
            it.Sent = [];
            it.Trusted = [it.Issuing];
        },
        ["a long chain out of order, trusted in its middle"] = static it =>
        {
            X509Certificate2 team = it.Ca("team", it.Issuing);
            Show(it, it.Issue(team), it.Root, it.Issuing, team);
            it.Trusted = [it.Issuing];
        },
        ["a bundle with the root's expired issue and its namesake"] = static it =>
            it.Trusted = [it.Ca("other", null), it.Ca("root", null, KeyOf(it.Root), days: -1), it.Ca("root", null), it.Root],
        ["the root is cross-signed by an expired one"] = static it =>
            it.Sent = [it.Issuing, it.Ca("root", it.Ca("old", null, days: -1), KeyOf(it.Root), days: -1)],
        ["another issue of the trusted intermediate is sent"] = static it => it.Trusted = [it.Ca("issuing", it.Root, KeyOf(it.Issuing))],
        ["the root was renewed with its key, under another number and key identifier"] = static it =>
        {
            X509Certificate2 old = it.Ca("root", null, KeyOf(it.Root), with: KeyId(1));
            it.Sent = [it.Ca("issuing", old, KeyOf(it.Issuing), with: Naming(old))];
            it.Trusted = [it.Ca("root", null, KeyOf(it.Root), with: KeyId(2))];
        },
        ["for any purpose"] = static it =>
        {
            it.Sent = [it.Ca("issuing", it.Root, KeyOf(it.Issuing), with: For("2.5.29.37.0"))];
            it.Leaf = it.Issue(it.Issuing, with: For("2.5.29.37.0"));
        },
        ["RSA in PKCS #1, signed with PSS"] = static it =>
        {
            X509Certificate2 ca = it.Ca("rsa", it.Root, RSA.Create(2048));
            Show(it, it.Issue(ca, RSA.Create(2048)), ca);
            it.EncodeKey = static key => ((RSA)key).ExportRSAPrivateKeyPem();
        },
        ["the root has an Ed25519 key"] = static it =>
        {
            Platform.NeedsLinux("only OpenSSL verifies Ed25519");
            var edwards = new Ed25519Ca();
            it.Trusted = [edwards.Root()];
            it.Sent = [edwards.Certify(it.Issuing.SubjectName, it.Issuing.PublicKey)];
        },
        ["P-384 in SEC 1, after its parameters"] = static it =>
        {
            it.Leaf = it.Issue(it.Issuing, ECDsa.Create(ECCurve.NamedCurves.nistP384));
            it.EncodeKey = static key => $"{PemEncoding.WriteString("EC PARAMETERS", [6, 5, 43, 129, 4, 0, 34])}\n{((ECDsa)key).ExportECPrivateKeyPem()}";
        },
        ["P-521 under another label"] = static it =>
        {
            it.Leaf = it.Issue(it.Issuing, ECDsa.Create(ECCurve.NamedCurves.nistP521));
            it.EncodeKey = static key => PemEncoding.WriteString("ECDSA PRIVATE KEY", key.ExportPkcs8PrivateKey());
        },
        ["one file for key and chain, exported on Windows"] = static it =>
        {
            it.HasKeyInCertificateFile = true;
            it.EditFile = static text => "\uFEFF" + text.Replace("-----BEGIN", "Bag Attributes\n-----BEGIN", StringComparison.Ordinal).ReplaceLineEndings("\r\n");
        },
        ["another CA has revoked the same serial number"] = static it => it.RevocationFile = Pem(Crl(it.Root, it.Leaf), Crl(it.Issuing)),
        ["a wildcard in upper case"] = static it => it.Leaf = it.Issue(it.Issuing, host: $"*.{it.Domain.ToUpperInvariant()}"),
        ["a name that ends in a dot"] = static it => it.Host += ".",
        ["a name with an underscore"] = static it =>
        {
            it.Host = $"etcd_1.{it.Domain}";
            it.Leaf = it.Issue(it.Issuing);
        },
        ["a silent and a closed address come first"] = static it =>
        {
            it.Silent = [IPAddress.Parse("127.0.0.2")];
            it.Closed = [IPAddress.Parse("127.0.0.3")];
        },
    };

    public static readonly Dictionary<string, Action<Company>> Untrusted = new()
    {
        ["another CA"] = static it => Show(it, it.Issue(it.Ca("other", null))),
        ["an intermediate that only its URL leads to"] = static it => Show(it, it.Issue(it.Ca("team", it.Root))),
        ["a namesake of the root"] = static it => Show(it, it.Issue(it.Ca("root", null))),
        ["a namesake of the trusted intermediate"] = static it =>
        {
            Show(it, it.Issue(it.Ca("issuing", null)), it.Issuing);
            it.Trusted = [it.Issuing];
        },
        ["a sibling of the trusted intermediate"] = static it =>
        {
            X509Certificate2 sibling = it.Ca("sibling", it.Root);
            Show(it, it.Issue(sibling), sibling, it.Root);
            it.Trusted = [it.Issuing];
        },
        ["signed by a leaf"] = static it => Show(it, it.Issue(it.Leaf, subject: "O=below"), it.Leaf, it.Issuing),
        ["signed by a trusted leaf"] = static it =>
        {
            it.Trusted = [it.Leaf];
            Show(it, it.Issue(it.Leaf, subject: "O=below"));
        },
        ["expired"] = static it =>
        {
            it.Leaf = it.Issue(it.Issuing, days: -1);
            it.Trusted = [it.Issuing];
        },
        ["the trusted intermediate has expired"] = static it =>
        {
            it.Trusted = [it.Issuing, it.Ca("team", it.Root, days: -1)];
            Show(it, it.Issue(it.Trusted[1]));
        },
        ["only for signing code"] = static it =>
        {
            it.Leaf = it.Issue(it.Issuing, with: For("1.3.6.1.5.5.7.3.3"));
            it.Trusted = [it.Issuing];
        },
        ["its CA is only for signing code"] = static it =>
        {
            X509Certificate2 team = it.Ca("team", it.Root, with: For("1.3.6.1.5.5.7.3.3"));
            Show(it, it.Issue(team), team);
        },
        ["it names the root's number, and another key has signed it"] = static it => Show(it, it.Issue(it.Ca("root", null), with: Naming(it.Root))),
        ["its renewed CA has expired"] = static it => Renew(it, static (company, key) => company.Ca("team", null, key, days: -1)),
        ["its renewed CA is no CA"] = static it => Renew(it, static (company, key) => company.Issue(null, key, subject: "O=team")),
        ["its trusted issuer has no basic constraints"] = static it =>
        {
            it.Trusted = [it.Root, it.Sign("O=bare", null, null, 90, [new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true)])];
            Show(it, it.Issue(it.Trusted[1]));
        },
        ["a malformed authority key identifier"] = static it => Show(it, it.Issue(it.Root, with: new X509Extension("2.5.29.35", [5, 0], false))),
    };

    public static readonly Dictionary<string, Func<Company, byte[]>> Revoking = new()
    {
        ["the first list"] = static it => Pem(Crl(it.Issuing, it.Leaf), Crl(it.Root)),
        ["the last list"] = static it => Pem(Crl(it.Root), Crl(it.Issuing), Crl(it.Issuing, it.Leaf)),
        ["joined without a line break"] = static it => [.. Pem(Crl(it.Root))[..^1], .. Pem(Crl(it.Issuing, it.Leaf))],
        ["joined DER"] = static it => [.. Crl(it.Root), .. Crl(it.Issuing, it.Leaf)],
        ["its CA is revoked"] = static it => Pem(Crl(it.Issuing), Crl(it.Root, it.Issuing)),
        ["only another CA has a list"] = static it => Crl(it.Root, it.Leaf),
    };

    private static X509EnhancedKeyUsageExtension For(string purpose) => new([new Oid(purpose)], false);

    private static X509SubjectKeyIdentifierExtension KeyId(byte id) => new([id], false);

    private static X509AuthorityKeyIdentifierExtension Naming(X509Certificate2 issuer) => X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
        issuer, includeKeyIdentifier: issuer.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any(), includeIssuerAndSerial: true);

    private static void Renew(Company company, Func<Company, AsymmetricAlgorithm, X509Certificate2> renewed)
    {
        X509Certificate2 old = company.Ca("team", null);
        company.Trusted = [company.Root, renewed(company, KeyOf(old))];
        Show(company, company.Issue(old, with: Naming(old)));
    }

    private static void Show(Company company, X509Certificate2 leaf, params X509Certificate2[] sent)
    {
        company.Leaf = leaf;
        company.Sent = sent;
    }
}
