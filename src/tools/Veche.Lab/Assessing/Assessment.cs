using Veche.Lab.Comparing;

namespace Veche.Lab.Assessing;

/// <summary>What each kind of failure does to a set-up, the likeliest first. Null stands for unknown.</summary>
internal sealed record Assessment(ComparedSystem Setup, IReadOnlyList<Effect> Effects)
{
    /// <summary>One for each plausible value of what was guessed; empty without a guess.</summary>
    public IReadOnlyList<Assessment> Worlds { get; private init; } = [];

    public int Runs => Worlds.Count > 0 ? Worlds.Sum(static world => world.Runs) : Effects.Sum(static effect => effect.Trials.Count);

    /// <summary>Whether a guess decides a verdict.</summary>
    public bool DependsOnGuess => DataKind.All.Any(data => Worlds.DistinctBy(world => (world.Loses(data), world.Holds(data))).Count() > 1);

    /// <summary>The likeliest loss, or else the likeliest failure after which the system stays down.</summary>
    public Effect? Worst => Effects.FirstOrDefault(static effect => effect.Loses == true) ?? Effects.FirstOrDefault(static effect => effect.StaysDown == true);

    /// <summary>The findings of the first, as far as the others share them.</summary>
    public static Assessment SharedBy(Assessment[] worlds)
    {
        ILookup<Failure, Effect> others = worlds.Skip(1).SelectMany(static world => world.Effects).ToLookup(static effect => effect.Failure);
        Effect[] shared = [.. worlds[0].Effects.Select(effect => others[effect.Failure].Aggregate(effect, static (own, other) => own.SharedWith(other)))];
        return new Assessment(worlds[0].Setup, shared) { Worlds = worlds };
    }

    public bool? Loses(DataKind data) => Agreed(world => world.Any(data, static effect => effect.Loses));

    public bool? StaysDown(DataKind data) => Agreed(world => world.Any(data, static effect => effect.StaysDown));

    public bool? Holds(DataKind data) => Agreed(world => !(world.Loses(data) | world.StaysDown(data)));

    private bool? Agreed(Func<Assessment, bool?> verdict) => Worlds.DefaultIfEmpty(this).Select(verdict).Distinct().ToArray() is [var only] ? only : null;

    private bool? Any(DataKind data, Func<Effect, bool?> finding) =>
        Effects.Where(effect => effect.Failure.MattersFor(data)).Aggregate((bool?)false, (found, effect) => found | finding(effect));
}
