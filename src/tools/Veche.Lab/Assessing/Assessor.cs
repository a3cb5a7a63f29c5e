using Veche.Lab.Comparing;

namespace Veche.Lab.Assessing;

/// <summary>Runs set-ups under each kind of failure, and remembers the results.</summary>
/// <param name="gaps">What the runs leave out.</param>
/// <param name="run">Calls <see cref="Trial.Run"/> for each experiment, perhaps in parallel.</param>
internal sealed class Assessor(IReadOnlyList<Gap> gaps, Func<Experiment[], Trial[]> run)
{
    /// <summary>A failure's runs end with the first batch that loses a write. The size is fixed, so the answer is the same on every machine.</summary>
    private const int BatchSize = 30;

    private readonly Dictionary<(string Label, Topology Topology, Failure Failure), Effect> _known = [];

    public Assessment Assess(ComparedSystem setup) => Assess(setup, [], Failure.Critical);

    public Assessment Assess(ComparedSystem setup, IEnumerable<Guess> guesses, DataKind data) =>
        Assessment.SharedBy([.. Guess.Worlds(setup, guesses).Select(world => new Assessment(world, [.. Effects(world, data)]))]);

    /// <summary>A failure runs only when its effect is asked for.</summary>
    public IEnumerable<Effect> Effects(ComparedSystem setup, DataKind data) =>
        Failure.All.Where(failure => failure.MattersFor(data)).Select(failure => EffectOf(setup, failure)).Where(static effect => effect.Trials.Count > 0);

    public Trial[] Replay(ComparedSystem setup, IEnumerable<Experiment> experiments) =>
        run([.. experiments.Select(experiment => experiment with { Settings = setup.Settings, Servers = setup.Topology.Servers })]);

    private Effect EffectOf(ComparedSystem setup, Failure failure)
    {
        if (_known.TryGetValue((setup.Label, setup.Topology, failure), out Effect? known))
        {
            return known;
        }

        // Where every finding is in doubt, one run shows that the failure applies.
        bool isUnknown = gaps.Any(gap => gap.DoubtUnder(failure) == Doubt.All);
        Experiment[] planned = [.. failure.Experiments(setup)];
        List<Trial> trials = [];
        foreach (Trial[] batch in planned.Take(isUnknown ? 1 : int.MaxValue).Chunk(BatchSize).Select(run))
        {
            trials.AddRange(batch);
            if (batch.Any(static trial => trial.Error is not null || trial.Loses)
                || trials.All(static trial => trial is { IsEvidence: false, StaysDown: true }))
            {
                break;
            }
        }

        return _known[(setup.Label, setup.Topology, failure)] = new Effect(failure, trials, gaps) { IsPartial = trials.Count < planned.Length };
    }
}
