using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Server.Http;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Options.Binding;
using Veche.Server.Recovery;
using Veche.Server.Tls;
using Veche.Store.Directories;

namespace Veche.Server.Start;

/// <summary>Who a member is that starts with autopilot: what its data says, else what autopilot finds.</summary>
internal static class AutopilotStart
{
    /// <returns>The options with the running autopilot, and the member.</returns>
    /// <exception cref="ServerStartException">The settings or the directory do not allow it.</exception>
    public static async Task<(ServerOptions, ClusterIdentity)> RunAsync(
        ServerOptions options, AutopilotSettings settings, ServerLog log, ILogger logger, CancellationToken cancellationToken)
    {
        Uri own = options.AdvertisePeerUrls[0];
        Check(options, settings, own);
        var hostLog = new HostLog(logger, MemberId.None);
        var disk = new AutopilotFiles(options.Memory ? null : DataDirectory.Of(options)) { WasPutAside = hostLog.DataPutAside };
        var generations = new GenerationFiles(DataDirectory.Of(options), disk);
        if (!options.Memory)
        {
            DataDirectory.Start(options, log, generations);
            DataDirectory.Prepare(options);
        }

        ReplicaHostOptions network = HostSettings.Of(options, ClusterIdentity.Of(options with { InitialCluster = [(options.Name, own)] })) with
        {
            Tls = options.PeerTls is { } files ? TlsSetup.ForPeers(files, log.CertificatesNotUsed) : null,
        };
        int generation = options.Memory
            ? 0
            : await RecoveryWait.RunAsync(options, () => OptionsOf(options, settings), network, generations, hostLog, cancellationToken).ConfigureAwait(false);
        var runner = new AutopilotRunner(() => GenerationStart.OptionsOf(OptionsOf(options, settings), generation), network, disk, logger);
        bool isStored = false;
        StoredMember? Find(AutopilotState known)
        {
            StoredMember? stored = FindStored(options, known);
            isStored = stored is { Missing: null };
            return stored;
        }

        AutopilotState state = await WaitingProbes.WhileAsync(
            options, "this process waits for a place in a cluster", token => runner.FindPlaceAsync(Find, token), cancellationToken).ConfigureAwait(false);

        // Only a log that is still to be made reads it. Of a member from before autopilot, only the flag knows it.
        options = options with { AutopilotRunner = runner, JoinExisting = state.Members.Count == 0 ? options.JoinExisting : state.Joins };
        if (isStored)
        {
            return (options, await MemberIdentification.RunAsync(options, log, cancellationToken).ConfigureAwait(false));
        }

        var identity = new ClusterIdentity(state.ClusterId, state.Id, [.. state.Members
            .Where(static member => PeerAddresses.Parse(member.Address) is not null)
            .Select(member => new ClusterIdentity.Founder(member.Id, member.Id == state.Id ? options.Name : string.Empty, [PeerUrls.Of(member.Address, own)]))]);
        if (!options.Memory)
        {
            MemberIdentityFile.Write(options.DataDirectory, identity);
        }

        return (options, identity);
    }

    private static void Check(ServerOptions options, AutopilotSettings settings, Uri own)
    {
        if (Urls.IsSocketFile(own) || MachineAddress.IsWildcard(own) || own.Port == 0)
        {
            throw new ServerStartException(
                $"autopilot needs a host and a port that peers can connect to, not {Urls.Plain(own)}: set --initial-advertise-peer-urls");
        }

        if (!settings.AllowsUnauthenticatedPeers && options.PeerTls is not { RequireClientCertificate: true, IsSelfSigned: false })
        {
            throw new ServerStartException("autopilot adds whatever answers at a seed, so peers must prove who they are: set --peer-cert-file, "
                + "--peer-key-file, --peer-trusted-ca-file and --peer-client-cert-auth. On a trusted network, set --veche-autopilot-insecure instead");
        }
    }

    private static StoredMember? FindStored(ServerOptions options, AutopilotState known)
    {
        if (!options.Memory && StoredIdentity.Find(DataDirectory.Of(options), known, options.ForceNewCluster) is { } stored)
        {
            return stored;
        }

        MemberIdentification.CheckFlags(options);
        return options.ForceNewCluster
            ? throw new ServerStartException($"--force-new-cluster continues from a member's data, and {options.DataDirectory} has none. "
                + "Use a member that has, or remove that setting to let this process join a cluster")
            : null;
    }

    private static AutopilotOptions OptionsOf(ServerOptions options, AutopilotSettings settings)
    {
        try
        {
            settings = settings.Reload?.Invoke() ?? settings;
        }
        catch (OptionException exception)
        {
            throw new InvalidDataException(exception.Message, exception);
        }

        static string AddressOf(Uri url) => SocketFileEndPoint.NameOf(Urls.ToPeer(url));
        return new AutopilotOptions(
            AddressOf(options.AdvertisePeerUrls[0]),
            options.InitialClusterToken,
            settings.Size,
            [.. settings.Seeds.Select(AddressOf).Distinct()],
            settings.ReplaceAfter)
        {
            Zone = options.Zone,
            MayFound = !options.JoinExisting,
            Runbook = settings.Generation is null ? "docs/runbooks.md#a-majority-is-lost-for-good" : RecoveryWait.Runbook,
        };
    }
}
