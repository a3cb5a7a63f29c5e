using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Paxos;

/// <summary>Paxos as Lamport first wrote it: each key is one decree, and any server may propose.</summary>
internal sealed class PaxosSystem : LabSystem
{
    internal static readonly ChoiceSetting Retry = new(
        "retry", "random", ["random", "at-once"], "How long a proposer waits after a refusal. Paxos has no official settings.");

    internal static readonly NumberSetting RetryDelay = new("retry-delay", 20, 1, 60_000, "ms", "The longest first wait; it doubles with each refusal.");

    internal static readonly SwitchSetting SyncPromises = new("sync-promises", true, "A promise is durable before it is answered.");

    /// <inheritdoc/>
    public override string Name => "paxos";

    /// <inheritdoc/>
    public override string Title => "Paxos, one decree";

    /// <inheritdoc/>
    public override string Scope =>
        "A key is written once, by a decree of its own. A read finishes what it finds begun. Left out: everything that Multi-Paxos adds.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } = [Retry, RetryDelay, SyncPromises];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } = [Variation.Of("as published")];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new Dictionary<string, string>();

    /// <inheritdoc/>
    public override bool HasRegisters => false;

    /// <inheritdoc/>
    public override bool HasLeader => false;

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        if (settings[Retry] == "at-once" && settings.Given.ContainsKey(RetryDelay.Name))
        {
            yield return new Interaction("retry-delay has no effect with retry=at-once");
        }
    }

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("server", (servers, number) => new PaxosNode(servers, number, deployment.Settings)));
}
