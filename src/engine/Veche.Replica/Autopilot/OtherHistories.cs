using Veche.Replica.Forks;

namespace Veche.Replica.Autopilot;

/// <summary>The processes that a member has found with data of another cluster, or of a fork of its own. Only an operator chooses between them.</summary>
internal sealed class OtherHistories
{
    private const long RefreshNs = 10_000_000_000;

    /// <summary>The majority that this member waits for. Their silence does not end that; a restart does.</summary>
    private List<AutopilotReport> _majority = [];
    private string? _sides;
    private long _describedNs;

    /// <summary>Shows both sides as they were found, and advises neither.</summary>
    public string Description { get; private set; } = string.Empty;

    public IReadOnlyList<AutopilotReport> Reports { get; private set; } = [];

    /// <summary>This member is alone, and the majority of a cluster that lists its address has run beside it. Clients would write to both.</summary>
    public bool IsOutnumbered => _majority.Count > 0;

    public void Update(AutopilotState state, AutopilotOptions options, MemberView view, Survey survey, long nowNs)
    {
        List<AutopilotReport> found = [.. survey.Reports.Where(report => IsOther(report, state, options, view))];
        _majority.RemoveAll(known => survey.Reports.Except(found).Any(report => report.Address == known.Address));

        // A forced start has removed the others on purpose.
        List<AutopilotReport> rivals = found.FindAll(report => !view.HasRemoved(report.Id)
            && report.State.Members.Any(member => member.Address == options.Address));
        if (view.IsOnlyVoter(state.Id) && rivals.Exists(report => IsMajority(report.State.Members)))
        {
            _majority = rivals;
        }

        Reports = [.. found.UnionBy(_majority, static report => report.Address).OrderBy(static report => report.Address, StringComparer.Ordinal)];

        // Each new text is logged, so it does not follow every write.
        string sides = $"{view.Configuration} {string.Join(' ', Reports.Select(static report => $"{report.Id}@{report.Address}"))}";
        if (sides != _sides || nowNs - _describedNs > RefreshNs)
        {
            _sides = sides;
            _describedNs = nowNs;
            Description = Describe(state, options, view);
        }

        bool IsMajority(IReadOnlyList<MemberAddress> members) => 2 * members.Count(member => rivals.Exists(rival => rival.Id == member.Id)) > members.Count;
    }

    private string Describe(AutopilotState state, AutopilotOptions options, MemberView view)
    {
        static string Side(AutopilotReport report) =>
            $"{report.Address} has cluster {report.State.ClusterId:x} with {(report.Summary.Length > 0 ? report.Summary : $"{report.CommitIndex} entries")}";

        return $"there are two histories, and each may have writes that the other lacks. Here, {options.Address} has cluster {state.ClusterId:x} with "
            + $"{view.Summary}. In the other, {string.Join("; ", Reports.Select(Side))}. To keep either, run `veche autopilot leave --data-dir DIR` at each "
            + "member of the side that you give up; their data is kept. See docs/runbooks.md#two-histories";
    }

    private static bool IsOther(AutopilotReport report, AutopilotState state, AutopilotOptions options, MemberView view)
    {
        if (!report.HasEntries || (report.Id == state.Id && report.Address == options.Address))
        {
            return false;
        }

        return report.State.ClusterId != state.ClusterId
            || new History(view.Lineage, view.SettledIndex).IsForkOf(new History(report.Lineage, report.CommitIndex))

            // A repeated restore of one backup shows only by what the others have committed without its only voter.
            || (view.IsSuspended && view.IsOnlyVoter(state.Id) && report.CommitIndex > view.LastIndex);
    }
}
