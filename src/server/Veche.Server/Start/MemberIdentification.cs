using Veche.Hosting;
using Veche.Server.Discovery;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Server.Start;

/// <summary>Who a member is that starts: what its data says, else what the running cluster says, else what the flags say.</summary>
internal static class MemberIdentification
{
    /// <exception cref="ServerStartException">It cannot be found out, or is not what was meant.</exception>
    public static async Task<ClusterIdentity> RunAsync(ServerOptions options, ServerLog log, CancellationToken cancellationToken)
    {
        ClusterIdentity identity = await IdentifyAsync(options, log, cancellationToken).ConfigureAwait(false);
        RequireKind(options, identity);
        if (!options.Memory && options.WalDirectory is { } asked && DataDirectory.LogOf(options) != asked)
        {
            log.LogStaysInDataDirectory(asked, DataDirectory.LogOf(options));
        }

        return identity;
    }

    private static async Task<ClusterIdentity> IdentifyAsync(ServerOptions options, ServerLog log, CancellationToken cancellationToken)
    {
        if (!options.Memory && options.Autopilot is null)
        {
            DataDirectory.Start(options, log);
        }

        if (!options.Memory && MemberIdentityFile.Read(options.DataDirectory) is { } known)
        {
            DataDirectory.Prepare(options);
            return known;
        }

        bool hasData = !options.Memory && DataDirectory.HasLog(options);
        bool isWritten = !options.Memory && !hasData;
        if (isWritten)
        {
            CheckFlags(options);
        }

        PeerTls? tls = options.PeerTls is { } files ? TlsSetup.ForPeers(files, log.CertificatesNotUsed) : null;
        options = hasData ? options : await FirstMembers.FindAsync(options, log, cancellationToken).ConfigureAwait(false);
        ClusterIdentity identity = options.JoinExisting && !hasData
            ? await Joining.AskAsync(options, tls, cancellationToken).ConfigureAwait(false)
            : ClusterIdentity.Of(options);
        if (!hasData)
        {
            await OtherMembers.RefuseToPartAsync(options, identity, identity.OtherUrls, tls, cancellationToken).ConfigureAwait(false);
        }

        if (!options.JoinExisting && !hasData)
        {
            await OtherMembers.RefuseToFoundAsync(options, identity, tls, cancellationToken).ConfigureAwait(false);
        }

        if (isWritten)
        {
            // Data without this file is older than it, and says itself whose it is: flags that are wrong once must not become its identity.
            DataDirectory.Prepare(options);
            MemberIdentityFile.Write(options.DataDirectory, identity);
        }

        return identity;
    }

    /// <summary>A member that has data is who it was; it only has to be meant.</summary>
    private static void RequireKind(ServerOptions options, ClusterIdentity identity)
    {
        if (options.Witness != identity.IsWitness)
        {
            throw new ServerStartException(options.Witness
                ? $"{options.DataDirectory} belongs to a member with data; start it without --witness, or remove the member, add it as a witness, and give it an empty directory"
                : $"{options.DataDirectory} belongs to a witness; start it with --witness, or remove the member, add it again, and give it an empty directory");
        }
    }

    /// <summary>A first start that fails later on would have written already who the member is, and be held to the flags that made it fail.</summary>
    public static void CheckFlags(ServerOptions options)
    {
        if (options.ClientTls is { } files)
        {
            TlsSetup.ForClients(files);
        }

        ListenCheck.Run(options);
    }
}
