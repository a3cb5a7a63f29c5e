using System.Net;
using Veche.Api;
using Veche.Api.Members;
using Veche.Server.Membership;
using Veche.Server.Options;

namespace Veche.Server.Dashboard;

/// <summary>Commands for the operator to paste into a POSIX shell.</summary>
internal static class MemberCommands
{
    /// <summary>Starts the new member of a replacement, with the client port and the TLS settings of the member that has these options.</summary>
    public static string Serve(ReplaceRequest wanted, IEnumerable<Member> members, ServerOptions like)
    {
        Uri[] peers = [.. wanted.PeerUrls.Select(Urls.Parse)];
        IEnumerable<string> cluster = members
            .SelectMany(member => member.PeerURLs.Select(url => $"{(PeerUrls.Are(member, wanted.PeerUrls) ? wanted.Name : member.Name)}={url}"));
        List<string> flags =
        [
            $"--name={wanted.Name}",
            $"--initial-cluster={string.Join(',', cluster)}",
            "--initial-cluster-state=existing",
            $"--initial-advertise-peer-urls={string.Join(',', wanted.PeerUrls)}",
            $"--listen-peer-urls={string.Join(',', peers.Select(ListenUrl).Distinct())}",
        ];
        if (!Urls.IsSocketFile(peers[0]) && like.AdvertiseClientUrls.FirstOrDefault(static url => !Urls.IsSocketFile(url)) is { } own)
        {
            Uri client = new UriBuilder(own) { Host = peers[0].Host }.Uri;
            flags.AddRange([$"--advertise-client-urls={Urls.Plain(client)}", $"--listen-client-urls={ListenUrl(client)}"]);
        }

        flags.AddRange([.. TlsFlags("--", like.ClientTls), .. TlsFlags("--peer-", like.PeerTls)]);
        return "veche serve \\\n  " + string.Join(" \\\n  ", flags.Select(Quote));
    }

    /// <summary>Resumes a replacement.</summary>
    public static string Replace(ReplaceRequest wanted, bool isOldRemoved) =>
        $"veche member replace {wanted.OldId:x} --name {Quote(wanted.Name)} --peer-urls {Quote(string.Join(',', wanted.PeerUrls))}"
        + (isOldRemoved ? " --removed" : string.Empty);

    /// <summary>A member listens on an address, not on a name.</summary>
    private static string ListenUrl(Uri url) =>
        Urls.IsSocketFile(url) || url.IsLoopback || IPAddress.TryParse(Urls.HostOf(url), out _) ? Urls.Plain(url) : $"{url.Scheme}://0.0.0.0:{url.Port}";

    private static IEnumerable<string> TlsFlags(string prefix, TlsFiles? files)
    {
        if (files is null || files.IsSelfSigned)
        {
            return files is null ? [] : [$"{prefix}auto-tls"];
        }

        // The flags of the clients' side that are about their certificates begin with client-, and those of the peers' side with peer- alone.
        string rules = prefix == "--" ? "--client-" : prefix;
        (string Flag, string? Value)[] settings =
        [
            ($"{prefix}cert-file", files.CertificateFile),
            ($"{prefix}key-file", files.KeyFile),
            ($"{prefix}trusted-ca-file", files.TrustedCaFile),
            ($"{prefix}client-cert-auth", files.RequireClientCertificate ? "true" : null),
            ($"{prefix}client-cert-file", files.ClientCertificateFile),
            ($"{prefix}client-key-file", files.ClientKeyFile),
            ($"{rules}crl-file", files.RevocationFile),
            ($"{rules}cert-allowed-cn", string.Join(',', files.AllowedCommonNames)),
            ($"{rules}cert-allowed-hostname", string.Join(',', files.AllowedHostnames)),
        ];
        return settings.Where(static setting => setting.Value is { Length: > 0 }).Select(static setting => $"{setting.Flag}={setting.Value}");
    }

    private static string Quote(string word) =>
        word.All(static letter => char.IsAsciiLetterOrDigit(letter) || "-_=,.:/@+".Contains(letter, StringComparison.Ordinal))
            ? word
            : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
