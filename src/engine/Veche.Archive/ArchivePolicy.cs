namespace Veche.Archive;

/// <summary>How often what is written into an archive.</summary>
internal sealed record ArchivePolicy
{
    /// <summary>
    /// The leader writes. When the archive has not moved for so long although there is more to write, other members write too; in milliseconds. Default 30 s.
    /// </summary>
    public long PatienceMs { get; init; } = 30_000;

    /// <summary>A whole state is written again after so long, in milliseconds. Default a day.</summary>
    public long BaseEveryMs { get; init; } = 24 * 3600 * 1000L;

    /// <summary>The same after so many entries, so that a restore need not apply more than these. Default 5 million.</summary>
    public long BaseEveryEntries { get; init; } = 5_000_000;

    /// <summary>For how long back every point in time can be restored, in milliseconds. Default 0: for ever, and nothing is removed.</summary>
    public long RetentionMs { get; init; }
}
