using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Raft;

/// <summary>Consul's three read modes.</summary>
internal sealed class ConsulSystem : LabSystem
{
    internal static readonly ChoiceSetting Consistency = new(
        "consistency",
        "default",
        ["default", "consistent", "stale"],
        "default: the leader answers by its lease. consistent: it asks a quorum first. stale: any server answers.")
    {
        IsPerRequest = true,
    };

    internal static readonly NumberSetting Multiplier = new(
        "raft_multiplier", 5, 1, 10, string.Empty, "Scales the election timeout of 1 s and the leader's lease of 0.5 s.")
    {
        Aliases = ["performance.raft_multiplier"],
    };

    internal static readonly SwitchSetting PreVoteDisabled = new(
        "raft_prevote_disabled", false, "A candidate raises the term without asking first, as in the versions that have no pre-vote.");

    /// <inheritdoc/>
    public override string Name => "consul";

    /// <inheritdoc/>
    public override string Title => "Consul";

    /// <inheritdoc/>
    public override string Scope =>
        "Consul's read modes, timeouts and rule for votes, on Veche's RaftCore in place of hashicorp/raft. Left out: agents, forwarding to the leader, gossip, sessions, federation.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
        [Consistency, Multiplier, PreVoteDisabled];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("default reads"),
        Variation.Of("consistent reads", ("consistency", "consistent")),
        Variation.Of("stale reads", ("consistency", "stale")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string> { ["consistency"] = "consistent" };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) =>
        new Dictionary<string, string> { [Multiplier.Name] = Math.Clamp(milliseconds / 1000, 1, 10).ToString(CultureInfo.InvariantCulture) };

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("server", (servers, _) => new ConsulNode(servers, deployment.Settings)));
}
