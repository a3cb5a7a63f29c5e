namespace Veche.Embedding.Sqlite;

/// <summary>The time limits of a replicated database, from the section <c>Replica:Sqlite</c>. Each goes from 1 millisecond to 1 day.</summary>
public sealed class ReplicatedSqliteOptions
{
    internal const string Section = "Replica:Sqlite";

    /// <summary>How long a transaction waits for the write turn, and a commit for a majority. Default 30 seconds.</summary>
    public TimeSpan WaitTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long an open transaction may keep other writers waiting. After that it fails. Default 10 seconds.</summary>
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The same for EF Core's <c>Migrate</c>, and for an import. Default 30 minutes.</summary>
    public TimeSpan MigrationTimeout { get; set; } = TimeSpan.FromMinutes(30);

    internal bool IsValid =>
        Array.TrueForAll([WaitTimeout, TransactionTimeout, MigrationTimeout], static time => time is { TotalMilliseconds: >= 1, TotalDays: <= 1 });
}
