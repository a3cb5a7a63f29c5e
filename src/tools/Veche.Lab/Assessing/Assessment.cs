using Veche.Lab.Comparing;

namespace Veche.Lab.Assessing;

/// <summary>What each kind of failure does to a set-up, the likeliest first. Null stands for unknown.</summary>
internal sealed record Assessment(ComparedSystem Setup, IReadOnlyList<Effect> Effects)
{
    public int Runs => Effects.Sum(static effect => effect.Trials.Count);

    /// <summary>The likeliest loss, or else the likeliest failure after which the system stays down.</summary>
    public Effect? Worst => Effects.FirstOrDefault(static effect => effect.Loses == true) ?? Effects.FirstOrDefault(static effect => effect.StaysDown == true);

    public bool? Loses(DataKind data) => Any(data, static effect => effect.Loses);

    public bool? StaysDown(DataKind data) => Any(data, static effect => effect.StaysDown);

    public bool? Holds(DataKind data) => !(Loses(data) | StaysDown(data));

    private bool? Any(DataKind data, Func<Effect, bool?> finding) =>
        Effects.Where(effect => effect.Failure.MattersFor(data)).Aggregate((bool?)false, (found, effect) => found | finding(effect));
}
