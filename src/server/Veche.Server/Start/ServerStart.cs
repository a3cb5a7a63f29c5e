using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Log;
using Veche.Server.Limits;
using Veche.Server.Options;
using Veche.Server.Options.Settings;
using Veche.Server.Tls;
using Veche.Store;
using Veche.Store.Directories;

namespace Veche.Server.Start;

/// <summary>
/// How a member starts: who it is, its store, then its parts (<see cref="PartsStart"/>). When its log turns out to be damaged and the other members can make
/// that good, the repair begins and the parts start once more.
/// </summary>
internal static class ServerStart
{
    /// <exception cref="ServerStartException">It cannot start as asked; the message says why and what to do.</exception>
    public static async Task<StartedMember> RunAsync(ServerOptions options, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var log = new ServerLog(loggers.CreateLogger("veche"));
        var budget = new MemoryBudget(options);
        ClusterIdentity identity;
        KeyValueStore store;
        try
        {
            options = WithOwnCertificates(options);
            (options, identity) = options.Autopilot is { } autopilot
                ? await AutopilotStart.RunAsync(options, autopilot, log, loggers.CreateLogger("veche"), cancellationToken).ConfigureAwait(false)
                : (options, await MemberIdentification.RunAsync(options, log, cancellationToken).ConfigureAwait(false));
            log.Starting(
                options.Name,
                identity.Self.ToString(),
                identity.ClusterId.ToString("x", System.Globalization.CultureInfo.InvariantCulture),
                options.Memory ? "memory" : options.DataDirectory);
            TellWhatHasNoEffect(options, log);
            options = await ForcedStart.CheckAsync(options, identity, log, cancellationToken).ConfigureAwait(false);
            store = OpenStore(options, budget, identity, log);
        }
        catch (Exception exception) when (exception is OptionException
            or IOException
            or UnauthorizedAccessException
            or InvalidDataException
            or HostStartException)
        {
            throw new ServerStartException(DataDirectory.Explain(exception, options), exception);
        }

        try
        {
            await TwinCheck.RunAsync(options, identity, store, cancellationToken).ConfigureAwait(false);
            return await PartsStart.RunAsync(options, budget, identity, store, log, loggers).ConfigureAwait(false);
        }
        catch (ServerStartException failure) when (failure.InnerException is HostStartException { InnerException: LogDamagedException damage }
            && !options.Memory && StoreOf(options, identity).MayRepair())
        {
            store.Dispose();
            store = RepairStore(damage, options, budget, identity, log);
        }
        catch
        {
            store.Dispose();
            throw;
        }

        try
        {
            return await PartsStart.RunAsync(options, budget, identity, store, log, loggers).ConfigureAwait(false);
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    public static StoreStart StoreOf(ServerOptions options, ClusterIdentity identity) =>
        new(StoreVolume.Real, DataDirectory.Of(options), OpenedStorage.LogOptionsOf(HostSettings.FilesOf(options, identity)), options.ForceNewCluster);

    private static void TellWhatHasNoEffect(ServerOptions options, ServerLog log)
    {
        if (options.Ignored.Count > 0)
        {
            log.Ignored(string.Join(", ", options.Ignored.Select(SettingTable.WhatIsIgnored)));
        }

        foreach (string warning in options.Warnings)
        {
            log.Setting(warning);
        }

        List<Uri> plain = [.. options.ListenClientUrls.Where(static url => !Urls.IsSecured(url))];
        if (options.ClientTls is not null && plain.Count > 0)
        {
            log.ServedWithoutTls(string.Join(", ", plain.Select(Urls.Plain)));
        }
    }

    /// <summary>A witness keeps who the members are, which is little: in memory, from the log and snapshots of it.</summary>
    private static KeyValueStore OpenStore(ServerOptions options, MemoryBudget budget, ClusterIdentity identity, ServerLog log)
    {
        StoreOptions store = budget.Store with
        {
            DataDirectory = options.Memory || identity.IsWitness ? null : DataDirectory.StoreIn(options.DataDirectory),
        };
        return options.Memory ? KeyValueStore.Open(store) : StoreOf(options, identity).Open(store, log.StorePutAside);
    }

    /// <summary>Puts log and state aside, and opens an empty store that the other members fill.</summary>
    private static KeyValueStore RepairStore(LogDamagedException damage, ServerOptions options, MemoryBudget budget, ClusterIdentity identity, ServerLog log)
    {
        try
        {
            log.RepairBegun(damage.Finding, StoreOf(options, identity).Repair());
            return OpenStore(options, budget, identity, log);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ServerStartException($"{damage.Message} It cannot be repaired from the other members: {exception.Message}", exception);
        }
    }

    /// <summary>The same settings, with the certificates that a member should make for itself.</summary>
    /// <exception cref="ServerStartException">The directory cannot be used.</exception>
    private static ServerOptions WithOwnCertificates(ServerOptions options) => options with
    {
        ClientTls = options.ClientTls is { IsSelfSigned: true } client
            ? SelfSigned.Ensure(
                Path.Combine(DataDirectory.Of(options).Fixtures, "client"), options.ListenClientUrls.Select(Urls.HostOf), client.SelfSignedYears, client)
            : options.ClientTls,
        PeerTls = options.PeerTls is { IsSelfSigned: true } peer
            ? SelfSigned.Ensure(
                Path.Combine(DataDirectory.Of(options).Fixtures, "peer"), options.ListenPeerUrls.Select(Urls.HostOf), peer.SelfSignedYears, peer)
            : options.PeerTls,
    };
}
