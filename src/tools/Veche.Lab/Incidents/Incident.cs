using Veche.Lab.Scripts;
using Veche.Lab.Systems;

namespace Veche.Lab.Incidents;

/// <summary>Something that happened to people, as a script: once with the setting that caused it, once with the one that cures it.</summary>
internal sealed record Incident
{
    /// <summary>As it is named on the command line.</summary>
    public required string Name { get; init; }

    /// <summary>In a few words.</summary>
    public required string Title { get; init; }

    /// <summary>What happened, and what of it is known.</summary>
    public required string What { get; init; }

    /// <summary>What the run does not show; empty for nothing.</summary>
    public string LeftOut { get; init; } = string.Empty;

    /// <summary>The setting that caused it.</summary>
    public required IncidentSide Bad { get; init; }

    /// <summary>The one that cures it.</summary>
    public required IncidentSide Good { get; init; }

    /// <summary>What is broken, as in a script file; empty where <see cref="Fault"/> says it.</summary>
    public string Script { get; init; } = string.Empty;

    /// <summary>One of the drawn faults instead of a script.</summary>
    public string? Fault { get; init; }

    /// <summary>With the bad setting it happens within so many seeds; with the good one not in ten times as many.</summary>
    public int Seeds { get; init; } = 1;

    /// <summary>The write whose way the story tells; null for none.</summary>
    public string? Followed { get; init; }

    /// <summary>Servers.</summary>
    public int Servers { get; init; } = 3;

    /// <summary>Data centres.</summary>
    public int DataCentres { get; init; } = 1;

    /// <summary>What shows that it happened, in words.</summary>
    public required string Sign { get; init; }

    /// <summary>True for a run in which it happened.</summary>
    public required Func<ExperimentResult, bool> Happened { get; init; }

    /// <summary>The first seed with which it happens under the bad setting. Elections are random, so it does not with every seed.</summary>
    public ulong FirstSeed() =>
        (ulong)Enumerable.Range(1, Math.Max(Seeds, 3)).FirstOrDefault(seed => Happened(Experiment(Bad, (ulong)seed).Run()), 1);

    /// <summary>One side of it, ready to run.</summary>
    public Experiment Experiment(IncidentSide side, ulong seed)
    {
        LabSystem system = Catalogue.Find(side.System);
        int servers = side.Servers ?? Servers;
        return new Experiment
        {
            System = system,
            Settings = system.With(side.Changes),
            Script = Fault is null
                ? ScriptReader.Read(Name, side.Script ?? Script, system.ProcessNames(servers), servers)
                : DrawnFaults.Draw(Fault, seed, servers),
            Seed = seed,
            Servers = servers,
            DataCentres = DataCentres,
            Followed = Followed,
        };
    }
}

/// <summary>A system and how it is set.</summary>
/// <param name="Title">In a few words.</param>
/// <param name="System">Its name.</param>
/// <param name="Changes">Settings that differ from the defaults.</param>
internal sealed record IncidentSide(string Title, string System, IReadOnlyDictionary<string, string> Changes)
{
    /// <summary>Servers, when they are others than the incident's.</summary>
    public int? Servers { get; init; }

    /// <summary>Steps, where this side needs others to be in the same situation.</summary>
    public string? Script { get; init; }

    internal static IncidentSide Of(string title, string system, params (string Name, string Value)[] changes) =>
        new(title, system, changes.ToDictionary(static change => change.Name, static change => change.Value));
}
