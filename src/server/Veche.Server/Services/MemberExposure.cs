using Veche.Api.Members;
using Veche.Hosting.Archiving;
using Veche.Server.Options;

namespace Veche.Server.Services;

/// <summary>What the doctor cannot see from outside: where a member listens, whom it lets in, and where its archive goes.</summary>
internal static class MemberExposure
{
    public static void Describe(ServerOptions options, DescribeReply reply)
    {
        reply.ClientListeners.AddRange(options.ListenClientUrls.Concat(options.ListenClientHttpUrls).Select(Urls.Plain));

        // The peer port has TLS whenever there are certificates, whatever its URL says.
        reply.PeerListeners.AddRange(options.ListenPeerUrls.Select(Urls.Plain)
            .Select(url => options.PeerTls is null ? url : url.Replace("http://", "https://", StringComparison.Ordinal)));
        reply.VerifiesPeers = options.PeerTls is { RequireClientCertificate: true };
        if (options.Archive is { } archive && !options.Witness)
        {
            reply.Archive = ArchiveLocation.IsS3(archive) ? archive : Paths.Resolve(archive);
            string data = Path.TrimEndingDirectorySeparator(Paths.Resolve(options.DataDirectory)) + Path.DirectorySeparatorChar;
            reply.ArchiveIsInDataDirectory = !options.Memory && (reply.Archive + Path.DirectorySeparatorChar).StartsWith(data, StringComparison.Ordinal);
        }
    }
}
