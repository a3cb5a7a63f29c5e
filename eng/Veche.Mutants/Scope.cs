namespace Veche.Mutants;

/// <summary>What is mutated, and which tests look for the mutants.</summary>
internal static class Scope
{
    /// <summary>Tests here were written for the survivors among all mutants but the wrong names. Each is the start of a path.</summary>
    private static readonly string[] Searched =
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

    /// <summary>The code that stores, deletes, admits or judges.</summary>
    private static readonly string[] Paths =
    [
        .. Searched,
        "src/Veche.Hosting/", "src/Veche.Embedding/", "src/Veche.Embedding.Sqlite/", "src/Veche.Pages/",
        "src/Shared/Network/", "src/Veche.Server.Transport/Tls/", "src/Veche.Server/Tls/",
        "src/Veche.Server/Start/", "src/Veche.Server/Recovery/", "src/Veche.Server/Snapshots/", "src/Veche.Server/Archiving/", "src/Veche.Server/Standby/",
        "src/Veche.Server/Integrity/", "src/Veche.Server/Audit/", "src/Veche.Server/Upkeep/", "src/Veche.Server/Leases/", "src/Veche.Server/Writes/",
        "src/Veche.Server/ExactlyOnce/", "src/Veche.Server/Admission/", "src/Veche.Server/Membership/",
        "src/Veche.Server/Limits/", "src/Veche.Cli/Undo/", "src/Veche.Client/",
    ];

    /// <summary>Those of the README's test projects that are about this code, the longest first.</summary>
    public static readonly string[] TestProjects =
    [
        "Veche.Server.Tests", "Veche.Cli.Tests", "Veche.Simulation.Tests", "Veche.Store.Tests", "Veche.Embedding.Tests", "Veche.Hosting.Tests",
        "Veche.Embedding.Testing.Tests", "Veche.Exploration.Tests", "Veche.Replica.Tests", "Veche.Raft.Tests", "Veche.Log.Tests", "Veche.Archive.Tests",
        "Veche.Checking.Tests", "Veche.Client.Tests", "Veche.Proxy.Tests", "Veche.Embedding.EntityFrameworkCore.Tests",
    ];

    public static bool Contains(string path) => path.EndsWith(".cs", StringComparison.Ordinal) && IsIn(Paths, path);

    /// <summary>No test is written against these, since no run shows them. So their share says what the tests catch of other bugs.</summary>
    public static bool IsSetAside(Mutant mutant) => mutant.IsInFifth && (mutant.IsWrongName || !IsIn(Searched, mutant.File));

    private static bool IsIn(string[] starts, string path) => starts.Any(start => path.StartsWith(start, StringComparison.Ordinal));
}
