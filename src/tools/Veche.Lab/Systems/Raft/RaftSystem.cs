using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Raft;

/// <summary>Raft as etcd runs it, by the product's own protocol core.</summary>
internal sealed class RaftSystem : LabSystem
{
    internal static readonly NumberSetting HeartbeatInterval = new("heartbeat-interval", 100, 1, 60_000, "ms", "How often the leader sends heartbeats.");

    internal static readonly NumberSetting ElectionTimeout = new(
        "election-timeout", 1000, 10, 600_000, "ms", "How long a follower waits for its leader, drawn up to twice that.");

    internal static readonly SwitchSetting PreVote = new("pre-vote", true, "A candidate asks whether it could win before it raises the term.");

    internal static readonly SwitchSetting CheckQuorum = new(
        "check-quorum", true, "A leader that does not hear from a majority steps down, and followers that hear their leader refuse votes. Always on in etcd.");

    internal static readonly SwitchSetting UnsafeNoFsync = new("unsafe-no-fsync", false, "Answers before the disk has synced.");

    internal static readonly ChoiceSetting Consistency = new(
        "consistency", "l", ["l", "s"], "Reads: l is linearizable, s is serializable, from the state of the server that is asked.")
    {
        IsPerRequest = true,
        Synonyms = [("linearizable", "l"), ("serializable", "s")],
    };

    /// <inheritdoc/>
    public override string Name => "raft";

    /// <inheritdoc/>
    public override string Title => "Raft (etcd)";

    /// <inheritdoc/>
    public override string Scope =>
        "Veche's own RaftCore. Left out: snapshots and changes of members, which the simulator (veche sim) runs. So a server that lost its disk stays out.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } = [HeartbeatInterval, ElectionTimeout, PreVote, CheckQuorum, UnsafeNoFsync, Consistency];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("as etcd by default"),
        Variation.Of("serializable reads", ("consistency", "s")),
        Variation.Of("answers before the sync", ("unsafe-no-fsync", "true")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string> { ["consistency"] = "l" };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new Dictionary<string, string>
    {
        ["election-timeout"] = milliseconds.ToString(CultureInfo.InvariantCulture),
        ["heartbeat-interval"] = (milliseconds / 10).ToString(CultureInfo.InvariantCulture),
    };

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        if (settings[ElectionTimeout] < 5 * settings[HeartbeatInterval])
        {
            throw new LabException("election-timeout must be at least five times heartbeat-interval, as in etcd");
        }

        return [];
    }

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("server", (servers, _) => new RaftNode(servers, deployment.Settings)));
}
