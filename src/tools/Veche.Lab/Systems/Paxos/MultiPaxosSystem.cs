using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Paxos;

/// <summary>Multi-Paxos: one leader runs phase 1 for all slots at once, and then only phase 2 for each.</summary>
internal sealed class MultiPaxosSystem : LabSystem
{
    internal static readonly NumberSetting HeartbeatInterval = new(
        "heartbeat-interval", 100, 1, 60_000, "ms", "How often the leader says that it lives. Paxos has no official settings; the times are Raft's.");

    internal static readonly NumberSetting ElectionTimeout = new(
        "election-timeout", 1000, 10, 600_000, "ms", "How long an acceptor waits for the leader, drawn up to twice that.");

    internal static readonly SwitchSetting SyncPromises = new("sync-promises", true, "A promise is durable before it is answered.");

    internal static readonly SwitchSetting FillGaps = new("fill-gaps", true, "A new leader proposes a no-op for a slot for which no server reports a vote.");

    internal static readonly SwitchSetting ReportChosen = new("report-chosen", true, "An acceptor reports also the slots that it knows to be chosen.");

    /// <inheritdoc/>
    public override string Name => "multi-paxos";

    /// <inheritdoc/>
    public override string Title => "Multi-Paxos";

    /// <inheritdoc/>
    public override string Scope =>
        "Every server is proposer, acceptor and learner. Reads go through the log. Left out: changes of members, snapshots of the log, leases for reads.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } = [HeartbeatInterval, ElectionTimeout, SyncPromises, FillGaps, ReportChosen];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } = [Variation.Of("as published")];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new Dictionary<string, string>
    {
        ["election-timeout"] = milliseconds.ToString(CultureInfo.InvariantCulture),
        ["heartbeat-interval"] = (milliseconds / 10).ToString(CultureInfo.InvariantCulture),
    };

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("server", (servers, number) => new MultiPaxosNode(servers, number, deployment.Settings)));
}
