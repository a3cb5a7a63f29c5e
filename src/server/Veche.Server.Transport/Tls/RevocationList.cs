using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.X509;

namespace Veche.Server.Tls;

/// <summary>The serial numbers on all certificate revocation lists (RFC 5280, section 5.1) of one file, PEM or DER.</summary>
internal sealed class RevocationList
{
    private readonly Dictionary<string, HashSet<string>> _serialsByIssuer = new(StringComparer.OrdinalIgnoreCase);

    private RevocationList()
    {
    }

    /// <exception cref="CryptographicException">The file has no list, or a damaged one.</exception>
    public static RevocationList Parse(byte[] file)
    {
        var all = new RevocationList();
        try
        {
            using var lists = new Asn1InputStream(DerOf(file));
            while (lists.ReadObject() is { } list)
            {
                all.Add(CertificateList.GetInstance(list));
            }
        }
        catch (Exception exception) when (exception is IOException or ArgumentException or InvalidOperationException)
        {
            throw new CryptographicException($"a list in it is damaged or cut short ({exception.Message})", exception);
        }

        return all._serialsByIssuer.Count > 0 ? all : throw new CryptographicException("it contains no revocation list");
    }

    /// <summary>Each CA numbers its certificates itself, so only the issuer's lists count. If the file has none, every list counts, as in etcd.</summary>
    public bool Revokes(CertificateSerial leaf) => _serialsByIssuer.TryGetValue(leaf.Issuer, out HashSet<string>? serials)
        ? serials.Contains(leaf.Number)
        : _serialsByIssuer.Values.Any(others => others.Contains(leaf.Number));

    /// <summary>For a CA on the way to the trusted one, only its issuer's lists count.</summary>
    public bool RevokesCa(CertificateSerial authority) => _serialsByIssuer.ContainsKey(authority.Issuer) && Revokes(authority);

    private static byte[] DerOf(byte[] file)
    {
        // A byte-order mark says when an editor has saved it as UTF-16.
        using var reader = new StreamReader(new MemoryStream(file), Encoding.ASCII);
        string text = reader.ReadToEnd();
        int boundaries = text.AsSpan().Count("-----BEGIN") + text.AsSpan().Count("-----END");
        if (boundaries == 0)
        {
            return file;
        }

        // Joined files may lack a line break between them. Every signed list in DER has a zero byte, and no text has.
        List<(string Label, byte[] Der)> blocks = PemBlocks.In(text.Replace("-----BEGIN", "\n-----BEGIN", StringComparison.Ordinal));
        if (boundaries != 2 * blocks.Count || text.Contains('\0', StringComparison.Ordinal))
        {
            throw new CryptographicException("a list in it is damaged or cut short, or it mixes PEM and DER");
        }

        return [.. blocks.Where(static block => block.Label != "CERTIFICATE").SelectMany(static block => block.Der)];
    }

    private void Add(CertificateList list)
    {
        string issuer = new X500DistinguishedName(list.Issuer.GetEncoded()).Name;
        _serialsByIssuer.TryAdd(issuer, []);
        _serialsByIssuer[issuer].UnionWith(
            list.GetRevokedCertificateEnumeration().Select(static entry => CertificateSerial.Normal(entry.UserCertificate.Value.ToByteArray())));
    }
}

/// <summary>How a revocation list names a certificate.</summary>
internal readonly record struct CertificateSerial(string Issuer, string Number)
{
    public static CertificateSerial Of(X509Certificate2 certificate) => new(certificate.IssuerName.Name, Normal(certificate.SerialNumberBytes.Span));

    public static string Normal(ReadOnlySpan<byte> serial) => Convert.ToHexString(serial.TrimStart((byte)0));
}
