using Veche.Lab.Comparing;

namespace Veche.Lab.Assessing;

/// <summary>A fact that the files leave open. A finding stands only if it is the same for every plausible value.</summary>
/// <param name="Text">Names the fact, and how to give it.</param>
/// <param name="Others">Each makes the set-up with another plausible value.</param>
internal sealed record Guess(string Text, Func<ComparedSystem, ComparedSystem>[] Others)
{
    public static Func<ComparedSystem, ComparedSystem> Servers(int count) => setup => setup with
    {
        Topology = setup.Topology with { Servers = count, DataCentres = Math.Min(count, setup.Topology.DataCentres) },
    };

    public static Func<ComparedSystem, ComparedSystem> Settings(params (string Name, string Value)[] changes) => setup =>
    {
        setup = setup with { Settings = setup.Settings.With(changes.Select(static change => KeyValuePair.Create(change.Name, change.Value))) };
        return Servers(setup.System.ServersFor(setup.Settings) ?? setup.Topology.Servers)(setup);
    };

    /// <summary>The set-up itself, and then each other combination of values with which the system starts.</summary>
    public static ComparedSystem[] Worlds(ComparedSystem setup, IEnumerable<Guess> guesses) =>
    [
        .. guesses
            .Aggregate((ComparedSystem[])[setup], static (known, guess) => [.. known, .. guess.Others.SelectMany(known.Select).Where(Starts)])
            .DistinctBy(static world => (world.Label, world.Topology)),
    ];

    private static bool Starts(ComparedSystem setup)
    {
        try
        {
            setup.System.Deployed(setup.Settings, setup.Topology.Servers, setup.Topology.DataCentres);
            return true;
        }
        catch (LabException)
        {
            return false;
        }
    }
}
