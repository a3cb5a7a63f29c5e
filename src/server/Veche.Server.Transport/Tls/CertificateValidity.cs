using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Veche.Api.Members;

namespace Veche.Server.Tls;

/// <summary>The period in which every certificate that counts in one file is valid.</summary>
/// <param name="Setting">The setting that names the file, without dashes.</param>
/// <param name="NotBefore">The latest start.</param>
/// <param name="NotAfter">The earliest end.</param>
internal sealed record CertificateValidity(string Setting, DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    /// <summary>How long before the end the warnings begin. deploy/prometheus has the same number.</summary>
    public static readonly TimeSpan WarningPeriod = TimeSpan.FromDays(28);

    /// <summary>A certificate and its intermediates: a handshake needs all of them.</summary>
    public static CertificateValidity OfChain(string setting, IReadOnlyCollection<X509Certificate2> chain) =>
        new(setting, chain.Max(static one => new DateTimeOffset(one.NotBefore)), chain.Min(static one => new DateTimeOffset(one.NotAfter)));

    /// <summary>
    /// A file of CAs. During a rotation it holds a CA that has expired or is not valid yet beside one that is, which is no problem. So of the CAs
    /// with one subject only the best counts, and a CA that is not valid now counts only if it issued the member's own certificate, or if none is valid.
    /// </summary>
    public static CertificateValidity OfCas(string setting, IEnumerable<X509Certificate2> cas, IEnumerable<X509Certificate2> own, DateTimeOffset now)
    {
        bool IsValid(X509Certificate2 ca) => ca.NotBefore <= now && now <= ca.NotAfter;
        X509Certificate2[] best = [.. cas.GroupBy(static ca => ca.Subject).Select(renewals => renewals.MaxBy(ca => (IsValid(ca), ca.NotAfter))!)];
        X509Certificate2[] needed = Array.FindAll(best, ca => IsValid(ca) || own.Any(certificate => certificate.Issuer == ca.Subject));
        return OfChain(setting, needed.Length > 0 ? needed : best);
    }

    /// <summary>Why it is not valid at a time, as the predicate of a sentence; null when it is valid.</summary>
    public string? ProblemAt(DateTimeOffset now) =>
        now > NotAfter ? $"expired on {Text(NotAfter)}" : now < NotBefore ? $"is not valid until {Text(NotBefore)}" : null;

    public CertificateView At(DateTimeOffset now)
    {
        CertificateState state = now > NotAfter ? CertificateState.Expired
            : now < NotBefore ? CertificateState.NotYetValid
            : NotAfter - now < WarningPeriod ? CertificateState.ExpiresSoon
            : CertificateState.Valid;
        string problem = ProblemAt(now) ?? $"expires on {Text(NotAfter)}";
        return new CertificateView
        {
            Setting = Setting,
            NotBeforeMs = NotBefore.ToUnixTimeMilliseconds(),
            NotAfterMs = NotAfter.ToUnixTimeMilliseconds(),
            State = state,
            Problem = state == CertificateState.Valid ? string.Empty : $"a certificate in --{Setting} {problem}",
        };
    }

    public static string Text(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
