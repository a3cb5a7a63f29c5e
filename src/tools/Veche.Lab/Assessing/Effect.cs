namespace Veche.Lab.Assessing;

/// <summary>What a kind of failure does to a set-up. Null stands for unknown.</summary>
internal sealed class Effect(Failure failure, IReadOnlyList<Trial> trials, IEnumerable<Gap> gaps)
{
    private readonly Doubt _doubt = gaps.Aggregate(
        trials.Any(static trial => trial.Error is not null) ? Doubt.All & ~Doubt.Lost
        : trials.Any(static trial => trial.IsEvidence) ? Doubt.None
        : Doubt.Kept | Doubt.Reads,
        (doubt, gap) => doubt | gap.DoubtUnder(failure));

    public Failure Failure => failure;

    public IReadOnlyList<Trial> Trials => trials;

    /// <summary>Some runs were left out, so a worse outage may exist.</summary>
    public bool IsPartial { get; init; }

    public bool? Loses => trials.Any(static trial => trial.Loses) ? Unless(Doubt.Lost, true) : Unless(Doubt.Kept, false);

    public bool? StaysDown => trials.Any(static trial => trial.StaysDown) is var found && (found || !IsPartial) ? Unless(Doubt.Recovery, found) : null;

    public Stop? Stop => Unless(Doubt.Duration | Doubt.Recovery, trials.Max(static trial => trial.Stop));

    public double OutageMs => trials.Max(static trial => trial.Stop == Assessing.Stop.No ? 0 : trial.OutageMs);

    public bool IsOutageOpen => IsPartial || trials.Any(static trial => trial.IsOutageOpen);

    public Reads? Reads => trials.Max(static trial => trial.Reads) switch
    {
        Assessing.Reads.Blocked => Unless(Doubt.Reads | Doubt.Recovery, Assessing.Reads.Blocked),
        _ when Loses is null => null,
        Assessing.Reads.Fresh when trials.Any(static trial => trial.IsOrderUndecided) => null,
        var worst => Unless(Doubt.Reads, worst),
    };

    /// <summary>Why the runs themselves leave something unknown; null if they do not.</summary>
    public string? Trouble => trials.FirstOrDefault(static trial => trial.Error is not null)?.Error
        ?? (!trials.Any(static trial => trial.IsEvidence || trial.Loses) ? "no write was acknowledged, or the fault could not be injected"
        : Reads is null && trials.Any(static trial => trial.IsOrderUndecided) ? "the linearizability checker gave up on a history"
        : null);

    /// <summary>A run that loses writes, or else one that stays down.</summary>
    public Trial? WorstTrial =>
        Loses == true ? trials.First(static trial => trial.Loses) : StaysDown == true ? trials.First(static trial => trial.StaysDown) : null;

    public Experiment? Witness => WorstTrial?.Experiment;

    /// <summary>Only the findings that it shares with the same failure in another plausible set-up.</summary>
    public Effect SharedWith(Effect other)
    {
        Doubt differs = (Loses != other.Loses ? Doubt.Kept | Doubt.Lost : Doubt.None)
            | (StaysDown != other.StaysDown ? Doubt.Recovery : Doubt.None)
            | (Stop != other.Stop ? Doubt.Duration : Doubt.None)
            | (Reads != other.Reads ? Doubt.Reads : Doubt.None);
        return new Effect(failure, trials, [new Gap(string.Empty, _doubt | differs)]) { IsPartial = IsPartial };
    }

    private T? Unless<T>(Doubt doubt, T value)
        where T : struct => (_doubt & doubt) == Doubt.None ? value : null;
}
