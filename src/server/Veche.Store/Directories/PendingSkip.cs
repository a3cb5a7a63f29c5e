using System.Globalization;
using Veche.Api.Commands;
using Veche.Replica.Recovery;
using Veche.Replica.Storage;

namespace Veche.Store.Directories;

/// <summary>
/// A restored or forced cluster lacks revisions that clients may have seen. If it used them again, a watch would skip changes without an error. So it jumps
/// ahead before it serves, to a revision that follows from the time: no constant would do for the second restore of one backup. Members are restored at
/// different times, so they agree on it through the log, and this file reminds each of them until then.
/// </summary>
/// <param name="Revision">The restored one. A cluster that has compacted beyond it has jumped already.</param>
/// <param name="ForcedTerm">The jump is due once a forced start has a later term than this.</param>
internal sealed record PendingSkip(long Revision, long ForcedTerm)
{
    /// <summary>2025-01-01.</summary>
    private const long EpochMs = 1_735_689_600_000;

    /// <summary>More than a cluster writes. Revisions stay below 2^53, which JSON clients can count, for 285 years.</summary>
    private const long RevisionsPerMs = 1000;

    /// <summary>Above every revision that a cluster has reached by this time, without a bump of the operator's choice.</summary>
    public static long RevisionAt(long unixMs) => (unixMs - EpochMs) * RevisionsPerMs;

    public static void AfterRestore(DataFiles data, long revision) => new PendingSkip(revision, ForcedTerm: -1).Write(data);

    /// <summary>Called before the start is forced. If it then fails, and the next one is not forced, nothing is skipped.</summary>
    public static void BeforeForcedStart(DataFiles data) => new PendingSkip(long.MaxValue, data.Files.UseDisk(data.Log, ForcedCluster.LastTerm)).Write(data);

    /// <summary>A forced start has replaced this side. If the operator keeps it after all, it must pass the revisions of the forced one.</summary>
    public static void BeforeComeback(DataFiles data, long unixMs) => new PendingSkip(RevisionAt(unixMs), ForcedTerm: -1).Write(data);

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static PendingSkip? Read(DataFiles data) => data.Files.ReadText(data.PendingSkip)?.Split(' ') switch
    {
        null => null,
        [var first, var second] when long.TryParse(first, CultureInfo.InvariantCulture, out long revision)
            && long.TryParse(second, CultureInfo.InvariantCulture, out long term) => new PendingSkip(revision, term),
        _ => throw new InvalidDataException($"{data.PendingSkip} is damaged. Restore again, or delete it and restart every client that watches"),
    };

    /// <summary>Null when it is not due.</summary>
    public Command? CommandAt(long unixMs, long forcedTerm) => forcedTerm > ForcedTerm
        ? new Command { SkipRevisions = new SkipRevisions { UnlessCompactedAfter = Revision, To = RevisionAt(unixMs) }, Caller = new Caller { IsMember = true } }
        : null;

    private void Write(DataFiles data)
    {
        data.Files.CreateDirectory(data.Store);
        data.Files.Write(data.PendingSkip, System.Text.Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Revision} {ForcedTerm}")));
    }
}
