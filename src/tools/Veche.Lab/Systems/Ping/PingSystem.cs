using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Ping;

/// <summary>A database whose backup is promoted when the primary does not answer a ping: Pacemaker with MySQL, and many scripts that people wrote.</summary>
internal sealed class PingSystem : LabSystem
{
    internal static readonly NumberSetting PingInterval = new(
        "ping.interval", 1000, 10, 600_000, "ms", "How often the managers on the machines ping each other.");

    internal static readonly NumberSetting PingsLost = new("ping.lost", 3, 1, 100, "pings", "A machine that has missed so many counts as dead.");

    internal static readonly SwitchSetting Stonith = new(
        "stonith-enabled", true, "Takes the power from a machine that counts as dead, before another is promoted.")
    {
        Aliases = ["fencing-enabled"],
    };

    internal static readonly SwitchSetting StonithConfirmed = new(
        "stonith-confirmed", true, "Promotes only once the power switch has answered; false promotes when the command was sent.");

    internal static readonly ChoiceSetting StonithPath = new(
        "stonith-path", "own", ["own", "same"], "How power switches are reached: by a network of their own, or by the one that the databases use.");

    internal static readonly ChoiceSetting NoQuorumPolicy = new(
        "no-quorum-policy",
        "stop",
        ["stop", "ignore", "freeze"],
        "What a machine does that sees no majority: it stops its database, takes the others for dead, or leaves everything as it is.")
    {
        Synonyms = [("demote", "stop")],
    };

    /// <inheritdoc/>
    public override string Name => "ping";

    /// <inheritdoc/>
    public override string Title => "Ping failover (Pacemaker, scripts)";

    /// <inheritdoc/>
    public override string Scope =>
        "Databases that replicate asynchronously, a manager beside each that pings the others, and a power switch for each machine. Left out: load that makes a healthy primary miss its pings; pause or slow one to see that.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } = [PingInterval, PingsLost, Stonith, StonithConfirmed, StonithPath, NoQuorumPolicy];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("pings alone", ("stonith-enabled", "false"), ("no-quorum-policy", "ignore")),
        Variation.Of("as Pacemaker by default"),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) =>
        new Dictionary<string, string> { ["ping.interval"] = (milliseconds / 3).ToString(CultureInfo.InvariantCulture) };

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        if (!settings[Stonith] && (!settings[StonithConfirmed] || settings[StonithPath] != "own"))
        {
            yield return new Interaction("stonith-confirmed and stonith-path have no effect with stonith-enabled=false");
        }
    }

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment)
    {
        int[] managers = [];
        int[] databases = deployment.AddToEach("server", (_, number) => new PingDatabase(managers[number], number == 0));
        bool isApart = deployment.Settings[StonithPath] == "own";
        int[] switches = [.. databases.Select((database, number) =>
            deployment.Add($"switch {number + 1}", isApart ? 0 : number + 1, () => new PowerSwitch(database), hasOwnPower: true))];
        managers = deployment.AddToEach("manager", (all, number) => new PingManager(all, databases, switches, number, deployment.Settings));
        deployment.OpenTo(databases);
    }
}
