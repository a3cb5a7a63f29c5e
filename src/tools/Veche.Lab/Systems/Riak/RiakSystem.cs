using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Riak;

/// <summary>Riak KV, which follows Dynamo: sloppy quorums, hinted handoff, version vectors and siblings.</summary>
internal sealed class RiakSystem : LabSystem
{
    internal static readonly NumberSetting Replicas = new("n_val", 3, 1, 7, "vnodes", "How many vnodes store a key.") { Aliases = ["N"] };
    internal static readonly ChoiceSetting R = Quorum("r", "quorum", "How many vnodes must answer a read, primaries or fallbacks.");
    internal static readonly ChoiceSetting W = Quorum("w", "quorum", "How many vnodes must answer a write, primaries or fallbacks.");
    internal static readonly ChoiceSetting Dw = Quorum("dw", "quorum", "How many vnodes must have handed a write to their backend.");
    internal static readonly ChoiceSetting Pr = Quorum("pr", "0", "How many of the vnodes that answer a read must be primaries.");
    internal static readonly ChoiceSetting Pw = Quorum("pw", "0", "How many of the vnodes that answer a write must be primaries.");

    internal static readonly SwitchSetting AllowMult = new(
        "allow_mult", true, "Concurrent writes are kept as siblings, and a read returns all; otherwise the latest timestamp wins. False in the default bucket type.");

    internal static readonly ChoiceSetting SyncStrategy = new(
        "bitcask.sync.strategy", "none", ["none", "o_sync"], "Whether the backend syncs each write, or leaves that to the operating system.");

    internal static readonly NumberSetting TickTime = new(
        "net_ticktime", 60, 1, 3600, "s", "A node that is silent for three quarters of this is down, and fallbacks stand in for its vnodes.")
    {
        Aliases = ["erlang.distribution.net_ticktime"],
    };

    /// <inheritdoc/>
    public override string Name => "riak";

    /// <inheritdoc/>
    public override string Title => "Riak (Dynamo)";

    /// <inheritdoc/>
    public override string Scope =>
        "A ring of vnodes, sloppy quorums, hinted handoff, read repair, dotted version vectors and siblings. A write reads its causal context first. Left out: active anti-entropy, data types, deletion, notfound_ok=false.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
        [Replicas, R, W, Dw, Pr, Pw, AllowMult, SyncStrategy, TickTime];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("sloppy quorum, by default"),
        Variation.Of("strict quorum, synced", ("pr", "quorum"), ("pw", "quorum"), ("bitcask.sync.strategy", "o_sync")),
    ];

    /// <inheritdoc/>
    public override bool HasLeader => false;

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) =>
        new Dictionary<string, string> { [TickTime.Name] = Math.Max(1, milliseconds / 1000).ToString(CultureInfo.InvariantCulture) };

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        if (CountOf(settings, W) < CountOf(settings, Dw))
        {
            yield return new Interaction("a write also waits for dw, which is above w");
        }

        if (((ChoiceSetting[])[R, W, Dw, Pr, Pw]).Any(quorum => CountOf(settings, quorum) > settings[Replicas]))
        {
            yield return new Interaction("a quorum is above n_val, so its requests are refused");
        }

        if (settings[Replicas] > servers)
        {
            yield return new Interaction("n_val is above the number of nodes, so some copies of a key are on the same node");
        }
    }

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("node", (nodes, _) => new RiakNode(nodes, deployment.Settings)));

    /// <summary>How many vnodes a quorum setting means.</summary>
    internal static int CountOf(SettingValues settings, ChoiceSetting quorum) => settings[quorum] switch
    {
        "quorum" => ((int)settings[Replicas] / 2) + 1,
        "all" => (int)settings[Replicas],
        string number => int.Parse(number, CultureInfo.InvariantCulture),
    };

    private static ChoiceSetting Quorum(string name, string usual, string meaning) =>
        new(name, usual, ["0", "1", "2", "3", "4", "5", "6", "7", "quorum", "all"], meaning)
        {
            IsPerRequest = true,
            Synonyms = [("one", "1"), ("default", usual)],
        };
}
