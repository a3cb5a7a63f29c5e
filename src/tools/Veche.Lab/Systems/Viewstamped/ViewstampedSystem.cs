using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Viewstamped;

/// <summary>Viewstamped Replication Revisited (Liskov and Cowling, 2012).</summary>
internal sealed class ViewstampedSystem : LabSystem
{
    internal static readonly NumberSetting CommitInterval = new(
        "commit-interval", 100, 1, 60_000, "ms", "How often an idle primary sends COMMIT. The paper has no settings; the times are Raft's.");

    internal static readonly NumberSetting ViewTimeout = new(
        "view-timeout", 1000, 10, 600_000, "ms", "How long a backup waits for the primary, drawn up to twice that.");

    internal static readonly SwitchSetting Disk = new(
        "disk", false, "The log and the view number are on disk, as TigerBeetle has it. The paper needs no disk.");

    internal static readonly SwitchSetting SyncView = new(
        "sync-view", false, "The view number alone is on disk before a message of a view change leaves: the paper lets a server forget it.");

    internal static readonly SwitchSetting CutEarly = new(
        "cut-early", false, "A server that hears of a later view cuts its log back before it has the new one, as the paper's text says.");

    /// <inheritdoc/>
    public override string Name => "vr";

    /// <inheritdoc/>
    public override string Title => "Viewstamped Replication";

    /// <inheritdoc/>
    public override string Scope => "Normal operation, view changes, recovery and state transfer. Reads go through the log. Left out: checkpoints, changes of members, and the table of clients that recognises a repeated request.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } = [CommitInterval, ViewTimeout, Disk, SyncView, CutEarly];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("without a disk, as published"),
        Variation.Of("log on disk", ("disk", "true"))
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new Dictionary<string, string>
    {
        ["view-timeout"] = milliseconds.ToString(CultureInfo.InvariantCulture),
        ["commit-interval"] = (milliseconds / 10).ToString(CultureInfo.InvariantCulture),
    };

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        if (settings[Disk] && settings[SyncView])
        {
            yield return new Interaction("sync-view has no effect with disk=true, which syncs the view number anyway");
        }
    }

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("server", (servers, _) => new ViewstampedNode(servers, deployment.Settings)));
}
