using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;

#if VECHE_CLIENT
namespace Veche.Client.Network;
#else
namespace Veche.Hosting.Network;
#endif

/// <summary>Which hosts a certificate is for, by Go's rules. The framework falls back to the common name, which a CA's name constraints do not limit.</summary>
internal static class CertificateHosts
{
    /// <summary>Why a certificate that the framework takes for a host is not for it, and what to do; null when it is.</summary>
    public static string? ProblemOf(X509Certificate2 certificate, string host) =>
        IsFor(certificate, Ascii.IsValid(host) ? host : new IdnMapping().GetAscii(host))
            ? null
            : $"{host} is not among its alternative names, and the common name does not count. Reissue it with that subjectAltName, or use a name that it has";

    /// <summary>
    /// Whether it names a host among its alternative names. An asterisk there stands for one whole label, the first; the common name does not count.
    /// </summary>
    public static bool IsFor(X509Certificate2 certificate, string host)
    {
        List<X509SubjectAlternativeNameExtension> names = [.. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()];
        return IPAddress.TryParse(host.StartsWith('[') && host.EndsWith(']') ? host[1..^1] : host, out IPAddress? address)
            ? names.Exists(name => name.EnumerateIPAddresses().Any(known => known.Equals(new IPAddress(address.GetAddressBytes()))))
            : names.Exists(name => name.EnumerateDnsNames().Any(pattern => Matches(pattern, host)));
    }

    private static bool Matches(string pattern, string host)
    {
        string[] asked = host.TrimEnd('.').Split('.'), known = pattern.Split('.');
        bool isAny = known[0] == "*" && known.Length > 1 && asked[0].Length > 0;
        return asked.Length == known.Length
            && (isAny
                ? asked.Skip(1).SequenceEqual(known.Skip(1), StringComparer.OrdinalIgnoreCase)
                : asked.SequenceEqual(known, StringComparer.OrdinalIgnoreCase));
    }
}
