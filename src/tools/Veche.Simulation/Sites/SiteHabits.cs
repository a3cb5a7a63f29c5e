namespace Veche.Simulation.Sites;

/// <summary>What a seed decides about the clusters, beyond their <see cref="SimulationPlan"/>.</summary>
/// <param name="DistanceMs">Added to each way between the sites.</param>
/// <param name="MaxCommandBytes">A larger command of the standby is split into fragments.</param>
/// <param name="BatchBytes">The size of a fetch, and of a part of a copy.</param>
/// <param name="CallTimeoutMs">How long a member waits for the other site.</param>
/// <param name="KeepsHistory">A source's member keeps the compacted revisions that the standby lacks.</param>
/// <param name="WriteMs">The mean time between two writes of clients.</param>
/// <param name="CompactionShare">The share of the writes that are compactions.</param>
/// <param name="OperatorMs">The mean time between two changes of roles by the operator.</param>
/// <param name="FailoverShare">The share of those that are forced.</param>
/// <param name="Temptation">The chance of a fault right at a step of a takeover.</param>
/// <param name="Sites">How many clusters there are.</param>
/// <param name="RestoreShare">The share of the operator's changes that save a backup of the primary, or restore it.</param>
internal sealed record SiteHabits(
    int DistanceMs,
    int MaxCommandBytes,
    int BatchBytes,
    int CallTimeoutMs,
    bool KeepsHistory,
    int WriteMs,
    double CompactionShare,
    int OperatorMs,
    double FailoverShare,
    double Temptation,
    int Sites,
    double RestoreShare)
{
    public static SiteHabits Draw(SimulationRandom random) => new(
        DistanceMs: random.Pick([0, 2, 25]),
        MaxCommandBytes: random.Pick([200, 1000, 1 << 20]),
        BatchBytes: random.Pick([100, 2000, 2000, 768 << 10]),
        CallTimeoutMs: random.Pick([300, 1000]),
        KeepsHistory: random.Chance(0.6),
        WriteMs: random.Pick([30, 80, 250]),
        CompactionShare: random.Pick([0, 0.01, 0.06]),
        OperatorMs: random.Pick([300, 1000, 2500]),
        FailoverShare: random.Pick([0, 0, 0.15, 0.5]),
        Temptation: random.Pick([0, 0.05, 0.2]),
        Sites: random.Pick([2, 3]),
        RestoreShare: random.Pick([0, 0, 0.6]));
}
