using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Veche.Server.Tls;

namespace Veche.Server.Tests.Tls;

public sealed class RevocationListTests
{
    [Theory]
    [InlineData("us-ascii", "", "\n")]
    [InlineData("utf-8", "", "\n")]
    [InlineData("utf-8", "made by openssl\r\n\r\n", "\r\n\r\n\u00a0\r\n")]
    [InlineData("utf-16", "", "\r\n")]
    [InlineData("utf-16BE", "", "\r\n")]
    public void A_list_is_read_however_it_was_saved(string encoding, string before, string after)
    {
        byte[] serial = [1, 2, 3];
        using X509Certificate2 authority = Certificates.Issue("CN=authority", null, isAuthority: true);
        var list = new CertificateRevocationListBuilder();
        list.AddEntry(serial);
        byte[] der = list.Build(authority, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256);
        string pem = before + PemEncoding.WriteString("X509 CRL", der).ReplaceLineEndings(after[..^1].EndsWith('\r') ? "\r\n" : "\n") + after;
        var saved = Encoding.GetEncoding(encoding);
        var read = RevocationList.Parse([.. saved.Preamble, .. saved.GetBytes(pem)]);
        using X509Certificate2 revoked = Certificates.Issue("CN=a", authority, serial: serial), other = Certificates.Issue("CN=a", authority, serial: [1, 2, 4]);
        Assert.True(read.Revokes(CertificateSerial.Of(revoked)));
        Assert.False(read.Revokes(CertificateSerial.Of(other)));
    }
}
