namespace Veche.Mutants;

/// <summary>What is mutated, and which tests look for the mutants.</summary>
internal static class Scope
{
    /// <summary>Tests here were written for the survivors among all mutants but the wrong names. Each is the start of a path.</summary>
    private static readonly string[] Searched =
    [
        "src/engine/Veche.Raft/",
        "src/engine/Veche.Log/",
        "src/engine/Veche.Replica/",
        "src/server/Veche.Store/",
        "src/engine/Veche.Archive/",

        // Authorization.
        "src/server/Veche.Server/Pipeline/Auth/",
        "src/server/Veche.Server/Services/AuthService",

        // Verdicts.
        "src/tools/Veche.Checking/",
        "src/tools/Veche.Drills/Judging/",
        "src/tools/Veche.Drills/ClosingTest",
        "src/tools/Veche.Drills/DrillResult",
        "src/tools/Veche.Drills/FaultEvidence",

        // The proof of an embedded engine's new code. Its rules are in Veche.Replica.
        "src/engine/Veche.Hosting/State/RecordExchange",
    ];

    /// <summary>The code that stores, deletes, admits or judges.</summary>
    private static readonly string[] Paths =
    [
        .. Searched,
        "src/engine/Veche.Hosting/", "src/engine/Veche.Embedding/", "src/sqlite/Veche.Embedding.Sqlite/", "src/sqlite/Veche.Pages/",
        "src/engine/Veche.Archive.S3/",
        "src/Shared/Network/", "src/server/Veche.Server.Transport/Tls/", "src/server/Veche.Server/Transports/Tls/",
        "src/server/Veche.Server/Start/", "src/server/Veche.Server/Operations/Recovery/", "src/server/Veche.Server/Operations/Snapshots/",
        "src/server/Veche.Server/Operations/Archiving/", "src/server/Veche.Server/Operations/Standby/",
        "src/server/Veche.Server/Operations/Integrity/", "src/server/Veche.Server/Operations/Audit/", "src/server/Veche.Server/Operations/Upkeep/",
        "src/server/Veche.Server/Services/Leases/", "src/server/Veche.Server/Pipeline/Writes/",
        "src/server/Veche.Server/Pipeline/ExactlyOnce/", "src/server/Veche.Server/Pipeline/Admission/", "src/server/Veche.Server/Operations/Membership/",
        "src/server/Veche.Server/Pipeline/Limits/", "src/Veche.Cli/Undo/", "src/clients/Veche.Client/",
    ];

    /// <summary>Those of the README's test projects that are about this code, the longest first.</summary>
    public static readonly string[] TestProjects =
    [
        "Veche.Server.Tests", "Veche.Cli.Tests", "Veche.Simulation.Tests", "Veche.Store.Tests", "Veche.Embedding.Tests", "Veche.Hosting.Tests",
        "Veche.Embedding.Testing.Tests", "Veche.Exploration.Tests", "Veche.Replica.Tests", "Veche.Raft.Tests", "Veche.Log.Tests", "Veche.Archive.Tests",
        "Veche.Checking.Tests", "Veche.Client.Tests", "Veche.Proxy.Tests", "Veche.Embedding.EntityFrameworkCore.Tests", "Veche.Pages.Tests",
        "Veche.Testing.Tests", "Veche.Extensions.Tests",
    ];

    public static bool Contains(string path) => path.EndsWith(".cs", StringComparison.Ordinal) && IsIn(Paths, path);

    /// <summary>No test is written against these, since no run shows them. So their share says what the tests catch of other bugs.</summary>
    public static bool IsSetAside(Mutant mutant) => mutant.IsInFifth && (mutant.IsWrongName || !IsIn(Searched, mutant.File));

    private static bool IsIn(string[] starts, string path) => starts.Any(start => path.StartsWith(start, StringComparison.Ordinal));
}
