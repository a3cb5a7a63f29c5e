namespace Veche.Replica.Integrity;

/// <summary>What a member learns from the hashes of a check.</summary>
internal enum HashVerdict
{
    /// <summary>A majority of the voters has the same state at this index, and nothing shows that this member has another.</summary>
    Agrees,

    /// <summary>A majority of the voters has the same state, and this member another one.</summary>
    Differs,

    /// <summary>States differ and none has a majority.</summary>
    Undecided,
}

/// <summary>The hashes of one member at one check.</summary>
/// <typeparam name="TCursor">A position in the stored data, for a state that is compared a slice at a time.</typeparam>
/// <param name="Member">Whose.</param>
/// <param name="State">Which of its states: see <see cref="HashVote{TCursor}.Renew"/>.</param>
/// <param name="Index">Of the check in the log.</param>
/// <param name="Format">Only values of <paramref name="Stored"/> with the same format are compared.</param>
/// <param name="Stored">Of the stored data.</param>
/// <param name="Next">Where the slice ended.</param>
/// <param name="AppliedFormat">The same for <paramref name="Applied"/>.</param>
/// <param name="AppliedSince">The index from which <paramref name="Applied"/> counts; 0 when the member has not seen all since the last check.</param>
/// <param name="Applied">Of what the commands did.</param>
internal sealed record HashReport<TCursor>(
    ulong Member, ulong State, long Index, ulong Format, ulong Stored, TCursor Next, ulong AppliedFormat, long AppliedSince, ulong Applied)
{
    /// <summary>See <see cref="StateDigest.Parts"/>. They only name what differs; null when the member gives none.</summary>
    public IReadOnlyDictionary<string, ulong>? Parts { get; init; }

    /// <summary>See <see cref="StateDigest.Recorded"/>. It is not sent.</summary>
    public IReadOnlyDictionary<string, ulong>? Recorded { get; init; }
}

/// <summary>A verdict on the check at an index, whose slice began at a cursor.</summary>
internal sealed record HashFinding<TCursor>(long Index, TCursor From, HashVerdict Verdict, string Reason)
{
    /// <summary>This member's stored data was compared. It is not when its format is not the majority's.</summary>
    public bool IsCompared { get; init; }
}

/// <summary>
/// Counts the hashes of members' states. Only hashes of the same index and format are compared, and only a majority of all voters decides. So the one that
/// differs is found even when it leads, and never makes two that agree doubt themselves. Nothing of it is stored: a later check repeats what a member missed.
/// Not thread-safe.
/// </summary>
/// <param name="self">The member that counts.</param>
/// <param name="state">Which of this member's states its reports are of.</param>
/// <param name="first">Where the first slice begins.</param>
internal sealed class HashVote<TCursor>(ulong self, ulong state, TCursor first)
    where TCursor : IEquatable<TCursor>
{
    /// <summary>Checks that are counted at once. A report of an older one comes too late.</summary>
    public const int RoundsKept = 32;

    private readonly SortedDictionary<long, Round> _rounds = [];
    private long _decided;

    public ulong State { get; private set; } = state;

    /// <summary>Where the next check should begin: behind the last one that was decided, so that what is in doubt is looked at again.</summary>
    public TCursor Next { get; private set; } = first;

    /// <summary>This member has another state now. Its reports of the one before no longer count, also those that are still on their way.</summary>
    /// <param name="next">Differs from every number whose reports may still come.</param>
    public void Renew(ulong next)
    {
        State = next;
        foreach ((_, Round round) in _rounds)
        {
            round.Reports.Remove(self);
        }
    }

    public HashReport<TCursor>? OwnReport(long index) => _rounds.GetValueOrDefault(index)?.Reports.GetValueOrDefault(self);

    /// <summary>A check was applied. Returns the earlier ones that count as undecided from now on.</summary>
    public List<HashFinding<TCursor>> Opened(long index, TCursor from)
    {
        List<HashFinding<TCursor>> findings = [];
        foreach ((_, Round round) in _rounds)
        {
            if (!round.IsTold && round.Differ is { } reason)
            {
                findings.Add(Tell(round, HashVerdict.Undecided, reason));
            }
        }

        _rounds[index] = new Round(index, from);
        while (_rounds.Count > RoundsKept)
        {
            _rounds.Remove(_rounds.Keys.First());
        }

        return findings;
    }

    /// <summary>Counts a report. Returns what this member learns from it, or null.</summary>
    public HashFinding<TCursor>? Reported(HashReport<TCursor> report, IReadOnlyCollection<ulong> voters) =>
        report.Member == self && report.State != State ? null : Count(report, voters);

    private HashFinding<TCursor>? Count(HashReport<TCursor> report, IReadOnlyCollection<ulong> voters)
    {
        if (!_rounds.TryGetValue(report.Index, out Round? round))
        {
            return null;
        }

        round.Reports[report.Member] = report;
        int needed = (voters.Count / 2) + 1;
        List<HashReport<TCursor>> counted = [.. round.Reports.Values.Where(each => voters.Contains(each.Member))];
        HashReport<TCursor>? stored = Majority(counted, needed, static each => (each.Format, each.Stored, each.Next));
        HashReport<TCursor>? applied = Majority([.. counted.Where(static each => each.AppliedSince != 0)], needed, static each =>
            (each.AppliedFormat, each.Applied, each.AppliedSince));
        round.Differ = Differ(counted, stored, applied);
        if (stored is null)
        {
            return round.Differ is { } all && !round.IsTold && counted.Count == voters.Count ? Tell(round, HashVerdict.Undecided, all) : null;
        }

        if (report.Index > _decided)
        {
            _decided = report.Index;
            Next = stored.Next;
        }

        if (!round.Reports.TryGetValue(self, out HashReport<TCursor>? mine))
        {
            return null;
        }

        if (mine.Format == stored.Format && (mine.Stored != stored.Stored || !mine.Next.Equals(stored.Next)))
        {
            return Tell(
                round,
                HashVerdict.Differs,
                $"what it has stored is not what a majority had at index {report.Index}: hash {mine.Stored:x16} instead of {stored.Stored:x16}"
                + Where([mine, stored]));
        }

        if (applied is not null && mine.AppliedSince == applied.AppliedSince && mine.AppliedFormat == applied.AppliedFormat && mine.Applied != applied.Applied)
        {
            return Tell(
                round,
                HashVerdict.Differs,
                $"what it has done from index {applied.AppliedSince} to {report.Index} is not what a majority did: "
                + $"hash {mine.Applied:x16} instead of {applied.Applied:x16}");
        }

        return round.Differ is null ? Tell(round, HashVerdict.Agrees, string.Empty) with { IsCompared = mine.Format == stored.Format } : null;
    }

    private static HashFinding<TCursor> Tell(Round round, HashVerdict verdict, string reason)
    {
        round.IsTold |= verdict == HashVerdict.Undecided;
        return new HashFinding<TCursor>(round.Index, round.From, verdict, reason);
    }

    /// <summary>Says what differs without a majority for either; null when nothing does.</summary>
    private static string? Differ(List<HashReport<TCursor>> reports, HashReport<TCursor>? stored, HashReport<TCursor>? applied) =>
        stored is null
        && reports.GroupBy(static each => each.Format).Any(static format => format.Select(static each => (each.Stored, each.Next)).Distinct().Count() > 1)
            ? $"members have different data at index {reports[0].Index}, and none of it is a majority's ({Describe(reports)})"
        : applied is null
            && reports.Where(static each => each.AppliedSince != 0)
                .GroupBy(static each => (each.AppliedFormat, each.AppliedSince))
                .Any(static since => since.Select(static each => each.Applied).Distinct().Count() > 1)
            ? $"members have done different things before index {reports[0].Index}, and none of it is a majority's ({Describe(reports)})"
        : null;

    private static string Describe(List<HashReport<TCursor>> reports) =>
        string.Join(", ", reports.Select(static each => $"member {each.Member:x}: {each.Stored:x16} {each.Applied:x16}")) + Where(reports);

    private static string? Where(List<HashReport<TCursor>> reports) =>
        (from one in reports
         from other in reports
         where one.Parts is not null && other.Parts is not null && one.Format == other.Format
         select StateDigest.FirstDifference(one.Parts!, other.Parts!) into path
         where path is not null
         select $", first in {path}").FirstOrDefault();

    private static HashReport<TCursor>? Majority<T>(List<HashReport<TCursor>> reports, int needed, Func<HashReport<TCursor>, T> of)
        where T : notnull =>
        reports.GroupBy(of).FirstOrDefault(group => group.Count() >= needed)?.First();

    private sealed class Round(long index, TCursor from)
    {
        public long Index => index;

        public TCursor From => from;

        /// <summary>By member.</summary>
        public SortedDictionary<ulong, HashReport<TCursor>> Reports { get; } = [];

        /// <summary>What differs without a majority, so far.</summary>
        public string? Differ { get; set; }

        /// <summary>It has been reported as undecided.</summary>
        public bool IsTold { get; set; }
    }
}
