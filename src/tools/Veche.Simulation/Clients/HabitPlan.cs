namespace Veche.Simulation.Clients;

/// <summary>What clients and operators do in some worlds only. Default: nothing of it.</summary>
internal sealed record HabitPlan
{
    /// <summary>Clients with many writes under way in one session, 0 to 4. Default 0.</summary>
    public int Pipelines { get; init; }

    /// <summary>Clients with several watches on one connection, 0 to 4. Default 0.</summary>
    public int WatchStreams { get; init; }

    /// <summary>Some of the members that join are witnesses. Default false.</summary>
    public bool AddsWitnesses { get; init; }

    /// <summary>Where there are witnesses, they may be left alone with one member that holds data. Default false.</summary>
    public bool LeavesWitnessesAlone { get; init; }

    /// <summary>Members are started with other settings than before, and than each other. Default false.</summary>
    public bool ChangesSettings { get; init; }

    /// <summary>Draws some of it.</summary>
    public static HabitPlan Draw(SimulationRandom random) => new()
    {
        Pipelines = random.Chance(0.3) ? random.Between(1, 3) : 0,
        WatchStreams = random.Chance(0.4) ? random.Between(1, 3) : 0,
        AddsWitnesses = random.Chance(0.4),
        LeavesWitnessesAlone = random.Chance(0.7),
        ChangesSettings = random.Chance(0.4),
    };
}
