using Veche.Lab.Comparing;

namespace Veche.Lab.Assessing;

/// <summary>
/// Finds the fewest remedies that cure the most. Candidates are ranked by the few runs that have broken another, and only the best meets all runs.
/// A run that breaks it joins those few, and the ranking is repeated.
/// </summary>
internal sealed class CureSearch(Assessor assessor, DataKind data, params string[] unavailable)
{
    private readonly List<(Failure Failure, Experiment Experiment)> _witnesses = [];

    /// <summary>The changed set-up under the failures of these data; null if no remedy helps.</summary>
    public Assessment? Find(Assessment before)
    {
        Effect[] broken = [.. before.Effects.Where(effect => effect.Failure.MattersFor(data) && effect.Witness is not null)];
        _witnesses.AddRange(broken.Select(static effect => (effect.Failure, effect.Witness!)));
        int harmBefore = broken.Sum(Harm);
        Candidate[] candidates = [.. Remedies.Candidates(before.Setup, unavailable).Select(static setup => new Candidate(setup))];

        // A candidate's known harm only grows, so the first with the least is the best once it has met every run.
        while (candidates.MinBy(static candidate => candidate.Harm) is { } best && best.Harm < harmBefore)
        {
            if (best.Replayed < _witnesses.Count)
            {
                (Failure failure, Experiment experiment) = _witnesses[best.Replayed++];
                Trial trial = assessor.Replay(best.Setup, [experiment])[0];
                best.Harm |= Harm(failure, trial.Loses, trial.StaysDown);
            }
            else if (assessor.Effects(best.Setup, data).FirstOrDefault(effect => (Harm(effect) & ~best.Harm) != 0) is { } worse)
            {
                best.Harm |= Harm(worse);
                _witnesses.Add((worse.Failure, worse.Witness!));
            }
            else
            {
                return new Assessment(best.Setup, [.. assessor.Effects(best.Setup, data)]);
            }
        }

        return null;
    }

    private static int Harm(Effect effect) => Harm(effect.Failure, effect.Loses == true, effect.StaysDown == true);

    /// <summary>A set of bits in which any loss outweighs all outages, and a likelier failure all rarer ones. A loss includes its failure's outage.</summary>
    private static int Harm(Failure failure, bool loses, bool staysDown)
    {
        int bit = 1 << Failure.All.Reverse().TakeWhile(other => other != failure).Count();
        return loses ? (bit << Failure.All.Count) | bit : staysDown ? bit : 0;
    }

    private sealed class Candidate(ComparedSystem setup)
    {
        public ComparedSystem Setup => setup;

        public int Harm { get; set; }

        public int Replayed { get; set; }
    }
}
