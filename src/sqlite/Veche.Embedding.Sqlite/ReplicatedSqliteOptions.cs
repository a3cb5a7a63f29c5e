namespace Veche.Embedding.Sqlite;

/// <summary>The settings of a replicated database, from the section <c>Replica:Sqlite</c>. Each time goes from 1 millisecond to 1 day.</summary>
public sealed class ReplicatedSqliteOptions
{
    internal const string Section = "Replica:Sqlite";

    /// <summary>How long a transaction waits for a majority. Default 30 seconds. For other transactions it waits as long as its own timeout says.</summary>
    public TimeSpan WaitTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long an open transaction may keep other writers waiting. After that it fails. Default <see cref="TimeSpan.MaxValue"/>: no limit.</summary>
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.MaxValue;

    /// <summary>The same for EF Core's <c>Migrate</c>, and for an import.</summary>
    public TimeSpan MigrationTimeout { get; set; } = TimeSpan.MaxValue;

    /// <summary>
    /// Uses the member's settings on ASP.NET Core's test server too. Default false: there the database is a local file, and the member runs alone in memory.
    /// </summary>
    public bool ReplicatesUnderTest { get; set; }

    internal bool IsValid => IsInRange(WaitTimeout)
        && Array.TrueForAll([TransactionTimeout, MigrationTimeout], static time => Ticket.NanosecondsOf(time) is null || IsInRange(time));

    private static bool IsInRange(TimeSpan time) => time is { TotalMilliseconds: >= 1, TotalDays: <= 1 };
}
