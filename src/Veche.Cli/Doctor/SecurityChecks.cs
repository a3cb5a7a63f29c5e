using Veche.Api.Members;
using Veche.Server.Tls;

namespace Veche.Cli.Doctor;

/// <summary>Encryption, certificates and users.</summary>
internal static class SecurityChecks
{
    private const string CertificateAdvice = "replace the files; members reload them without a restart. See docs/runbooks.md#a-certificate-expires";

    public static Finding Certificates(Patient patient)
    {
        List<(string Owner, CertificateView View)> all =
            [.. patient.Answering.SelectMany(static member => member.Status.More?.Certificates.Select(view => (member.Name, view)) ?? [])];
        if (patient.OwnCertificate is { } own)
        {
            all.Add(("this command", own));
        }

        IGrouping<string, string>[] problems = [.. all
            .Where(static one => one.View.State != CertificateState.Valid)
            .OrderByDescending(static one => one.View.State)
            .GroupBy(static one => one.View.Problem, static one => one.Owner)];
        if (problems.Length > 0)
        {
            return new Finding(
                "certificates",
                all.Exists(static one => one.View.State != CertificateState.Valid && one.View.State != CertificateState.ExpiresSoon)
                    ? Verdict.Wrong
                    : Verdict.Look,
                string.Join("; ", problems.Select(static problem => $"{string.Join(", ", problem)}: {problem.Key}")),
                CertificateAdvice);
        }

        // etcd and earlier versions of Veche do not report their certificates.
        string[] silent = [.. patient.Members
            .Where(static member => UsesTls(member) && member.Status.More is not { Certificates.Count: > 0 })
            .Select(static member => $"{member.Name} ({member.Status.Error ?? "its version does not report them"})")];
        return silent.Length > 0 ? new Finding("certificates", Verdict.Unknown, $"not seen at {string.Join(", ", silent)}")
            : all.Count == 0 ? new Finding("certificates", Verdict.Fine, "none are in use")
            : new Finding("certificates", Verdict.Fine, $"all are valid until at least {Time(all.Min(static one => one.View.NotAfterMs))}");
    }

    public static Finding ClientEncryption(Patient patient) => Encryption(
        patient,
        "encryption for clients",
        [.. patient.Members.SelectMany(static member => member.ClientUrls)],
        "--cert-file and --key-file, and only https in --listen-client-urls and --listen-client-http-urls");

    public static Finding PeerEncryption(Patient patient)
    {
        const string Subject = "encryption between members";
        const string Advice = "--peer-cert-file, --peer-key-file and --peer-trusted-ca-file, and https in the peer URLs";
        Finding encryption = Encryption(patient, Subject, [.. patient.Members.SelectMany(static member => member.PeerUrls)], Advice);
        string open = string.Join(", ", patient.Members
            .Where(static member => member is { ReportsListeners: true, Status.More.VerifiesPeers: false } && !member.PeerUrls.All(IsLocal))
            .Select(static member => member.Name));
        return encryption.Verdict == Verdict.Wrong || open.Length == 0 ? encryption : new Finding(
            Subject, Verdict.Wrong, $"on, but the peer port of {open} asks for no certificate: anyone who reaches it can read and change everything", Advice);
    }

    private static Finding Encryption(Patient patient, string subject, List<string> urls, string advice)
    {
        List<string> plain = urls.FindAll(static url => url.StartsWith("http:", StringComparison.Ordinal));
        if (plain.Find(static url => !IsLocal(url)) is { } exposed)
        {
            return new Finding(subject, Verdict.Wrong, $"off: anyone on the network path to {exposed} can read and change everything", advice);
        }

        if (plain.Count == 0)
        {
            return patient.MembersAreUnknown || urls.Count == 0
                ? new Finding(subject, Verdict.Unknown, "the members' URLs are not known")
                : FineIfSeen(patient, subject, "on");
        }

        return FineIfSeen(patient, subject, urls.TrueForAll(IsLocal) ? "off, and only this machine reaches the members" : $"on, except on loopback at {plain[0]}");
    }

    /// <summary>A member may listen on more than it advertises. etcd, an older Veche and a silent member do not say.</summary>
    private static Finding FineIfSeen(Patient patient, string subject, string why)
    {
        string unseen = string.Join(", ", patient.Members.Where(static member => !member.ReportsListeners).Select(static member => member.Name));
        return unseen.Length == 0
            ? new Finding(subject, Verdict.Fine, why)
            : new Finding(subject, Verdict.Unknown, $"the listeners of {unseen} were not seen; by the advertised URLs: {why}");
    }

    private static bool IsLocal(string url) =>
        url.StartsWith("unix", StringComparison.Ordinal) || (Uri.TryCreate(url, UriKind.Absolute, out Uri? address) && address.IsLoopback);

    public static Finding Users(Patient patient) => patient switch
    {
        { HasUsers: true } => new Finding("users", Verdict.Fine, "authentication is on"),
        { HasUsers: null } => new Finding("users", Verdict.Unknown, "no member says whether authentication is on"),
        _ when patient.Members.All(static member => member.ClientUrls.Concat(member.PeerUrls).All(IsLocal)) =>
            FineIfSeen(patient, "users", "authentication is off, and only this machine reaches the members"),
        _ =>
            new Finding(
                "users",
                Verdict.Look,
                "authentication is off: any client that reaches a member may do everything",
                "docs/auth.md; client certificates (--client-cert-auth) also restrict access"),
    };

    private static string Time(long unixMs) => CertificateValidity.Text(DateTimeOffset.FromUnixTimeMilliseconds(unixMs));

    private static bool UsesTls(MemberExam member) =>
        member.Urls.Any(static url => url.StartsWith("https:", StringComparison.Ordinal) || url.StartsWith("unixs:", StringComparison.Ordinal));
}
