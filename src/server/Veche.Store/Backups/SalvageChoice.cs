using Veche.Replica.Forks;

namespace Veche.Store.Backups;

/// <summary>
/// Keeps a salvage to one history, which only an operator chooses. A stopped log does not show how far it was committed, so an end that a later leader has
/// replaced counts as a history too.
/// </summary>
/// <param name="chosen">The data directory with the history to keep; null when the operator has named none.</param>
internal sealed class SalvageChoice(string? chosen)
{
    private readonly List<Piece> _pieces = [];

    /// <summary>Adds a log or a store of a data directory, and what leaves it out of the salvage.</summary>
    public void Add(string directory, History history, TermRevisions revisions, Action leaveOut) => _pieces.Add(new Piece(directory, history, revisions, leaveOut));

    /// <summary>Leaves out what forks from the chosen history, and says what that is.</summary>
    /// <exception cref="IOException">Two histories remain.</exception>
    public IReadOnlyList<string> Run()
    {
        List<Piece> longestFirst = [.. _pieces.OrderByDescending(static piece => piece.History.Index)];
        Piece? kept = longestFirst.Find(piece => piece.Directory == chosen);
        List<Piece> others = longestFirst.FindAll(piece => kept?.History.IsForkOf(piece.History) == true);
        longestFirst.RemoveAll(others.Contains);
        foreach (Piece one in longestFirst)
        {
            if (longestFirst.Find(piece => piece.History.IsForkOf(one.History)) is { } other)
            {
                throw new IOException($"these directories hold two histories, so nothing was saved: {Describe(one, other)}; {Describe(other, one)}. "
                    + "Unless a volume was reverted or restored, or a member forced, the later term has every committed write. "
                    + $"Choose with --history {one.Directory} or --history {other.Directory}");
            }
        }

        others.ForEach(static piece => piece.LeaveOut());
        return [.. others.DistinctBy(static piece => piece.Directory)
            .Select(piece => $"left out: {Describe(piece, kept!)}. After the restore, `veche rollback extract` finds their writes"), .. Doubts(longestFirst)];
    }

    /// <summary>A store that has outlived its lineage may be of any history. Data of an earlier release, which has none anywhere, is not doubted.</summary>
    private static IEnumerable<string> Doubts(List<Piece> longestFirst) => longestFirst
        .Where(piece => piece != longestFirst[0] && longestFirst
            .TakeWhile(longest => longest.History.Index == longestFirst[0].History.Index)
            .Where(longest => longest != piece)
            .All(longest => longest.History.Lineage.KnowsWriterOf(piece.History.Index) != piece.History.Lineage.KnowsWriterOf(piece.History.Index)))
        .Select(piece => $"writes of {piece.Directory} may be missing: nothing shows that the longer history in {longestFirst[0].Directory} continues its own")
        .Distinct();

    private static string Describe(Piece own, Piece other)
    {
        long shared = own.History.SharedIndex(other.History);
        long? fork = shared > 0 ? own.History.ForkIndex(other.History) : null;
        string after = (own.Revisions.Before(fork) ?? other.Revisions.Before(fork)) is { } revision ? $"revision {revision}" : $"entry {shared}";
        return $"{own.Directory} has {own.History.Index - shared} log entries of its own after {after}, up to term {own.History.LastTerm}";
    }

    private sealed record Piece(string Directory, History History, TermRevisions Revisions, Action LeaveOut);
}
