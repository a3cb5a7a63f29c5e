using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Redis;

/// <summary>A Redis master with replicas, looked after by Sentinels.</summary>
internal sealed class RedisSystem : LabSystem
{
    internal static readonly NumberSetting DownAfter = new(
        "down-after-milliseconds", 30_000, 100, 3_600_000, "ms", "A master that has not answered a PING for so long counts as down for a Sentinel.");

    internal static readonly NumberSetting FailoverTimeout = new(
        "failover-timeout", 180_000, 1_000, 3_600_000, "ms", "A Sentinel tries again after twice that.");

    internal static readonly NumberSetting Quorum = new(
        "quorum", 2, 1, 9, "Sentinels", "So many must find the master down before one of them is elected to promote a replica.");

    internal static readonly NumberSetting MinReplicas = new("min-replicas-to-write", 0, 0, 9, "replicas", "A master with fewer of them takes no writes.")
    {
        Aliases = ["min-slaves-to-write"],
    };

    internal static readonly NumberSetting MaxLag = new(
        "min-replicas-max-lag", 10, 0, 3_600, "s", "A replica that was not heard for longer does not count for that; 0 disables min-replicas-to-write.")
    {
        Aliases = ["min-slaves-max-lag"],
    };

    internal static readonly SwitchSetting AppendOnly = new(
        "appendonly", false, "Keeps a file of all writes; without it a server that starts has what the last snapshot holds.");

    internal static readonly ChoiceSetting AppendFsync = new(
        "appendfsync", "everysec", ["always", "everysec", "no"], "When that file is synced; always means before the answer.");

    internal static readonly NumberSetting Wait = new(
        "WAIT",
        0,
        0,
        9,
        "replicas",
        "Clients wait until so many replicas have received a write, and take it for unknown when that does not happen within a second.")
    {
        IsPerRequest = true,
    };

    /// <inheritdoc/>
    public override string Name => "redis";

    /// <inheritdoc/>
    public override string Title => "Redis with Sentinel";

    /// <inheritdoc/>
    public override string Scope =>
        "A master that replicates asynchronously, replicas, and a Sentinel on each machine, with the snapshots that Redis makes by default. Left out: the backlog (a replica that was cut off gets a whole copy when it must), and reads at replicas.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } = [DownAfter, FailoverTimeout, Quorum, MinReplicas, MaxLag, AppendOnly, AppendFsync, Wait];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("by default"),
        Variation.Of("min-replicas-to-write 1", ("min-replicas-to-write", "1")),
        Variation.Of("WAIT 1, appendfsync always", ("WAIT", "1"), ("appendonly", "true"), ("appendfsync", "always")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) =>
        new Dictionary<string, string> { ["down-after-milliseconds"] = milliseconds.ToString(CultureInfo.InvariantCulture) };

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers) => settings[Quorum] > servers
        ? ServerInteractions(settings, servers).Append(new Interaction($"quorum is above the {servers} Sentinels that there are, so there is no failover"))
        : ServerInteractions(settings, servers);

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment)
    {
        int[] servers = deployment.AddToEach("server", (all, _) => new RedisServer(all[0], deployment.Settings));
        deployment.AddToEach("sentinel", (sentinels, _) => new Sentinel(sentinels, servers, deployment.Settings));
        deployment.OpenTo(servers);
    }

    /// <summary>Among the settings of the servers, with Sentinel or in a cluster.</summary>
    internal static IEnumerable<Interaction> ServerInteractions(SettingValues settings, int servers)
    {
        if (!settings[AppendOnly] && settings.Given.ContainsKey(AppendFsync.Name))
        {
            yield return new Interaction("appendfsync has no effect without appendonly=yes");
        }

        if (settings[MaxLag] == 0 && settings[MinReplicas] > 0)
        {
            yield return new Interaction("min-replicas-max-lag=0 disables min-replicas-to-write")
            {
                Overrides = new Dictionary<string, string> { [MinReplicas.Name] = "0" },
            };
        }

        if (settings[MinReplicas] == 0 && settings.Given.ContainsKey(MaxLag.Name))
        {
            yield return new Interaction("min-replicas-max-lag has no effect without min-replicas-to-write");
        }

        if (Math.Max(settings[Wait], settings[MinReplicas]) >= servers)
        {
            yield return new Interaction($"there are only {servers - 1} replicas, so no write can be acknowledged");
        }
    }
}
