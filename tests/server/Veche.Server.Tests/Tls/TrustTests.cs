using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Veche.Hosting.Network;
using Veche.Server.Options;
using Veche.Server.Tls;
using static Veche.Server.Tests.Tls.Certificates;

namespace Veche.Server.Tests.Tls;

/// <summary>Whose certificates are trusted, and whom they are about, as etcd has it.</summary>
public sealed class TrustTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-tls-").FullName;
    private readonly X509Certificate2 _root = Issue("CN=root", null, isAuthority: true);
    private readonly X509Certificate2 _issuing;

    public TrustTests() => _issuing = Issue("CN=issuing", _root, isAuthority: true);

    public void Dispose()
    {
        _root.Dispose();
        _issuing.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void An_authority_in_the_file_is_trusted_although_another_has_signed_it()
    {
        using X509Certificate2 leaf = Issue("CN=client", _issuing);
        Assert.True(IsTrusted(leaf, [_issuing]));
        Assert.True(IsTrusted(leaf, [_issuing], _issuing));
        Assert.True(IsTrusted(leaf, [_issuing], _issuing, _root));
        Assert.True(IsTrusted(leaf, [_root], _issuing));
        Assert.False(IsTrusted(leaf, [_root]));

        using X509Certificate2 ofRoot = Issue("CN=client", _root);
        Assert.False(IsTrusted(ofRoot, [_issuing], _root));
        using X509Certificate2 own = Issue("CN=client", null);
        Assert.False(IsTrusted(own, [_issuing]));
    }

    [Fact]
    public void What_is_above_a_trusted_authority_does_not_matter()
    {
        using X509Certificate2 old = Issue("CN=old", null, isAuthority: true, isExpired: true);
        using X509Certificate2 issuing = Issue("CN=issuing", old, isAuthority: true);
        using X509Certificate2 leaf = Issue("CN=client", issuing);
        Assert.True(IsTrusted(leaf, [issuing], old));
        Assert.False(IsTrusted(leaf, [old], issuing));
    }

    [Fact]
    public void Who_copies_the_name_and_number_of_an_authority_is_not_trusted()
    {
        using X509Certificate2 forged = Issue("CN=issuing", _root, isAuthority: true, serial: _issuing.SerialNumberBytes.ToArray());
        using X509Certificate2 leaf = Issue("CN=client", forged);
        Assert.True(forged.Equals(_issuing));
        Assert.False(IsTrusted(leaf, [_issuing]));
        Assert.False(IsTrusted(leaf, [_issuing], forged));
        Assert.False(IsTrusted(leaf, [_issuing], forged, _root));
    }

    [Fact]
    public void Two_authorities_of_one_name_are_both_trusted()
    {
        using X509Certificate2 renewed = Issue("CN=root", null, isAuthority: true);
        foreach (X509Certificate2 authority in new[] { _root, renewed })
        {
            using X509Certificate2 leaf = Issue("CN=client", authority);
            Assert.True(IsTrusted(leaf, [_root, renewed]));
            Assert.True(IsTrusted(leaf, [renewed, _root]));
        }
    }

    [Fact]
    public void A_certificate_that_is_out_of_date_or_for_something_else_is_not_trusted()
    {
        using X509Certificate2 expired = Issue("CN=client", _issuing, isExpired: true);
        Assert.False(IsTrusted(expired, [_issuing]));
        using X509Certificate2 server = Issue("CN=client", _issuing, purpose: ForServers);
        Assert.False(IsTrusted(server, [_issuing]));
        using X509Certificate2 client = Issue("CN=client", _issuing, purpose: ForClients);
        Assert.True(IsTrusted(client, [_issuing]));
        using X509Certificate2 noAuthority = Issue("CN=leaf", _issuing);
        using X509Certificate2 below = Issue("CN=client", noAuthority);
        Assert.False(IsTrusted(below, [_issuing], noAuthority));
    }

    [Theory]
    [InlineData("CN=member", "member")]
    [InlineData("CN=member, O=veche", "member")]
    [InlineData("O=veche, CN=member", "member")]
    [InlineData("CN=Member", "Member")]
    [InlineData("OU=member", null)]
    [InlineData("O=member", null)]
    [InlineData("E=member", null)]
    [InlineData("OU=member, CN=\" \"", " ")]
    public void Only_the_common_name_is_the_common_name(string subject, string? expected)
    {
        using X509Certificate2 certificate = Issue(subject, null, hosts: "member");
        Assert.Equal(expected, CertificateNames.CommonName(certificate));
    }

    [Theory]
    [InlineData("member.example.com", "MEMBER.example.com", true)]
    [InlineData("member.example.com", "member.example.com.", true)]
    [InlineData("member.example.com", "example.com", false)]
    [InlineData("*.example.com", "member.example.com", true)]
    [InlineData("*.example.com", "a.member.example.com", false)]
    [InlineData("*.example.com", "example.com", false)]
    [InlineData("*.example.com", "*.example.com", true)]
    [InlineData("*.example.com", "member.example.org", false)]
    [InlineData("*.example.com", ".example.com", false)]
    [InlineData("*", "member", false)]
    [InlineData("member.example.com", "other.example.com", false)]
    [InlineData("m_1", "m_1", true)]
    [InlineData("10.0.0.1", "10.0.0.1", true)]
    [InlineData("10.0.0.1", "10.0.0.2", false)]
    [InlineData("::1", "[::1]", true)]
    public void A_certificate_is_for_the_hosts_among_its_alternative_names(string named, string asked, bool expected)
    {
        using X509Certificate2 certificate = Issue("CN=common.test", null, hosts: named);
        Assert.Equal(expected, CertificateHosts.IsFor(certificate, asked));
        Assert.False(CertificateHosts.IsFor(certificate, "common.test"));
    }

    [Fact]
    public void Open_connections_are_checked_again_when_an_authority_gets_a_new_key_under_its_old_name()
    {
        using X509Certificate2 rekeyed = Issue("CN=root", null, isAuthority: true), leaf = Issue("CN=client", _root);
        Assert.False(MaterialOf([rekeyed, _root]).LacksCaOf(MaterialOf([_root])));
        Assert.True(MaterialOf([rekeyed]).LacksCaOf(MaterialOf([_root])));
        Assert.False(IsTrusted(leaf, [rekeyed]));
    }

    private bool IsTrusted(X509Certificate2 shown, X509Certificate2[] authorities, params X509Certificate2[] sent) =>
        MaterialOf(authorities).Trusts(shown, [.. sent], new Oid(ForClients));

    private TlsMaterial MaterialOf(X509Certificate2[] authorities)
    {
        (string certificate, string key) = Write(_directory, "server", _root);
        (string trusted, _) = Write(_directory, "trusted", authorities[0], authorities[1..]);
        return TlsMaterial.Load(new TlsFiles(certificate, key, trusted, RequireClientCertificate: true), string.Empty);
    }
}
