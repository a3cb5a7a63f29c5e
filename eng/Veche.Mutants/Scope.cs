namespace Veche.Mutants;

/// <summary>What is mutated, and which tests look for the mutants.</summary>
internal static class Scope
{
    /// <summary>The code that decides about data, membership, access or a verdict. Each is the start of a path.</summary>
    public static readonly string[] Sources =
    [
        "src/Veche.Raft/",
        "src/Veche.Log/",
        "src/Veche.Replica/",
        "src/Veche.Store/",
        "src/Veche.Archive/",

        // Authorization.
        "src/Veche.Server/Auth/",
        "src/Veche.Server/Services/AuthService",

        // Verdicts.
        "src/Veche.Checking/",
        "src/Veche.Cli/Drills/Judging/",
        "src/Veche.Cli/Drills/ClosingTest",
        "src/Veche.Cli/Drills/DrillResult",
        "src/Veche.Cli/Drills/FaultEvidence",

        // The proof of an embedded engine's new code. Its rules are in Veche.Replica.
        "src/Veche.Hosting/State/RecordExchange",
    ];

    /// <summary>Those of the README's test projects that are about this code, the longest first.</summary>
    public static readonly string[] TestProjects =
    [
        "Veche.Server.Tests", "Veche.Cli.Tests", "Veche.Simulation.Tests", "Veche.Store.Tests", "Veche.Embedding.Tests", "Veche.Hosting.Tests",
        "Veche.Embedding.Testing.Tests", "Veche.Exploration.Tests", "Veche.Replica.Tests", "Veche.Raft.Tests", "Veche.Log.Tests", "Veche.Archive.Tests",
        "Veche.Checking.Tests",
    ];

    public static bool Contains(string path) =>
        path.EndsWith(".cs", StringComparison.Ordinal) && Sources.Any(start => path.StartsWith(start, StringComparison.Ordinal));
}
