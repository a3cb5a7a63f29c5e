using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting.Network;

namespace Veche.Cli.Tests.Network;

/// <summary>A leaf below one to three CAs, with oddities that the seed chooses.</summary>
internal sealed class GeneratedChain
{
    private const string ForServers = "1.3.6.1.5.5.7.3.1";
    private const string ForClients = "1.3.6.1.5.5.7.3.2";

    private static readonly AsymmetricAlgorithm[] Keys = [RSA.Create(2048), .. Enumerable.Range(0, 4).Select(static _ => ECDsa.Create(ECCurve.NamedCurves.nistP256))];

    /// <summary>Permitted: the DNS names below a.test; 10.0.0.0/8. Excluded: the DNS names below b.test.</summary>
    private static readonly string[] Constraints = ["300CA00A30088206612E74657374", "300EA00C300A87080A000000FF000000", "300CA10A30088206622E74657374"];
    private static readonly string[] Hosts = ["m.a.test", "m.b.test", "10.0.0.1", "127.0.0.2"];

    private readonly Random _random;
    private readonly List<string> _oddities = [];
    private readonly List<X509Certificate2> _fromRoot = [];
    private readonly X509Certificate2 _trusted;
    private readonly X509Certificate2[] _sent;

    /// <summary>Empty for a client's certificate.</summary>
    private readonly string _host;

    public GeneratedChain(int seed)
    {
        _random = new Random(seed);
        _host = _random.Next(2) == 0 ? string.Empty : Pick(Hosts);
        int cas = _random.Next(1, 4);
        while (_fromRoot.Count <= cas)
        {
            _fromRoot.Add(Issue(isLeaf: _fromRoot.Count == cas));
        }

        _trusted = _fromRoot[_random.Next(3) == 0 ? _random.Next(cas) : 0];
        _sent = [.. _fromRoot[_random.Next(2)..^1].Where(_ => !Has("a CA is not sent", 25))];
        _random.Shuffle(_sent);
    }

    /// <summary>What verify.go reads.</summary>
    public string Line => string.Join(',', _sent.Prepend(_fromRoot[^1]).Prepend(_trusted).Select(static one => Convert.ToBase64String(one.RawData)).Prepend(_host));

    public bool IsAccepted()
    {
        X509ChainPolicy policy = CertificateTrust.PolicyFor([_trusted]);
        policy.ExtraStore.AddRange(_sent);
        policy.ApplicationPolicy.Add(new Oid(_host.Length == 0 ? ForClients : ForServers));
        return CertificateTrust.Accepts(policy, _fromRoot[^1], static _ => false) && (_host.Length == 0 || CertificateHosts.IsFor(_fromRoot[^1], _host));
    }

    public override string ToString() => $"'{_host}' below {_fromRoot.Count - 1} CAs, {_trusted.Subject} trusted: {string.Join(", ", _oddities)}";

    private X509Certificate2 Issue(bool isLeaf)
    {
        int level = _fromRoot.Count, above = Math.Max(0, level - 1);
        AsymmetricAlgorithm signer = level > 0 && Has("forged", 20) ? Keys[^1] : Keys[above];
        bool isPss = signer is RSA && Has("PSS", 3);
        string hash = Has("SHA-1", 15) ? "SHA1" : signer is RSA && !isPss && Has("MD5", 15) ? "MD5" : "SHA256";
        var name = new X500DistinguishedName(isLeaf ? $"CN={Pick("ann", "ann.smith", _host.Length > 0 ? _host : "ann.b.test")}" : $"CN=ca{level}");
        var request = new CertificateRequest(name, new PublicKey(Keys[level]), new HashAlgorithmName(hash));
        (isLeaf ? OfLeaf() : OfCa()).ToList().ForEach(request.CertificateExtensions.Add);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension([(byte)level, (byte)(Has("renewed", 4) ? 1 : 0)], critical: false));
        if (level > 0 && !Has("no authority key identifier", 5))
        {
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([(byte)above, 0]));
        }

        if (Has("a purpose", 8))
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(Pick(ForServers, ForClients, "2.5.29.37.0"))], false));
        }

        if (Has("an unknown critical extension", 50))
        {
            request.CertificateExtensions.Add(new X509Extension("1.2.3.4", [5, 0], critical: true));
        }

        DateTimeOffset from = DateTimeOffset.UtcNow.AddDays(Has("expired", 50) ? -9 : Has("not valid yet", 50) ? 1 : -1);
        return request.Create(level == 0 ? name : _fromRoot[above].SubjectName, new AnyHashSigner(signer, isPss), from, from.AddDays(3), [1, (byte)level]);
    }

    private IEnumerable<X509Extension> OfCa()
    {
        if (!Has("no basic constraints", 20))
        {
            bool isCa = !Has("CA:false", 40);
            yield return new X509BasicConstraintsExtension(isCa, isCa && Has("a path length", 5), _random.Next(2), critical: true);
        }

        if (!Has("no key usage", 3))
        {
            yield return new X509KeyUsageExtension(Has("no keyCertSign", 30) ? X509KeyUsageFlags.DigitalSignature : X509KeyUsageFlags.KeyCertSign, true);
        }

        if (Has("name constraints", 3))
        {
            yield return new X509Extension("2.5.29.30", Convert.FromHexString(Pick(Constraints)), critical: true);
        }
    }

    private IEnumerable<X509Extension> OfLeaf()
    {
        if (Has("no alternative names", _host.Length == 0 ? 2 : 10))
        {
            yield break;
        }

        var names = new SubjectAlternativeNameBuilder();
        string host = _host.Length == 0 || Has("any host", 5) ? Pick([.. Hosts, "*.a.test"]) : _host;
        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            names.AddIpAddress(address);
        }
        else
        {
            names.AddDnsName(host);
        }

        yield return names.Build();
    }

    private bool Has(string oddity, int oneIn)
    {
        bool has = _random.Next(oneIn) == 0;
        _oddities.AddRange(has ? [$"{oddity} at {_fromRoot.Count}"] : []);
        return has;
    }

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];
}
