using Veche.Replica.Forks;

namespace Veche.Replica.Autopilot;

internal enum DepartureReason
{
    Removed,

    /// <summary>Its directory is from an earlier time, so it may have forgotten votes and acknowledgements.</summary>
    OlderCopy,

    FoundersLost,
    OtherHistoryChosen,
}

/// <summary>When a member gives up its id. It takes the word only of a member whose history continues its own.</summary>
internal static class Departure
{
    public static DepartureReason? Of(AutopilotState state, MemberView view, Survey survey)
    {
        if (Bootstrap.HasFailed(state, view, survey))
        {
            return DepartureReason.FoundersLost;
        }

        if (!view.HasEntries && view.Expulsion != Expulsion.None)
        {
            return view.Expulsion == Expulsion.Removed ? DepartureReason.Removed : DepartureReason.OlderCopy;
        }

        foreach (AutopilotReport report in survey.Reports.Where(report => Continues(report, state, view)))
        {
            // A member that is further behind may just not know yet that this one was added.
            bool hasPassedJoin = state.MemberAt is { } memberAt ? report.CommitIndex >= memberAt : view.Expulsion == Expulsion.Removed;
            if (hasPassedJoin && report.Members.Count > 0 && !report.Members.Any(member => member.Id == state.Id))
            {
                return DepartureReason.Removed;
            }

            if (view.Expulsion == Expulsion.LostEntries && !report.IsLeaderless)
            {
                return DepartureReason.OlderCopy;
            }

            // Nothing is committed without the only voter.
            if (view.IsSuspended && view.IsOnlyVoter(state.Id) && report.CommitIndex > view.LastIndex)
            {
                return DepartureReason.OlderCopy;
            }
        }

        return null;
    }

    public static string Describe(this DepartureReason reason) => reason switch
    {
        DepartureReason.Removed => "this member was removed from the cluster",
        DepartureReason.OlderCopy => "this member's data is older than what the cluster knows of it",
        DepartureReason.OtherHistoryChosen => "an operator has chosen the other history",
        _ => "most founders have lost their identity before the cluster began",
    };

    private static bool Continues(AutopilotReport report, AutopilotState state, MemberView view)
    {
        if (!report.State.IsMemberOf(state.ClusterId))
        {
            return false;
        }

        // The commit index falls back in a crash, perhaps to before this member joined. A peer that has refused it knows of the join.
        bool isExpelled = view.Expulsion != Expulsion.None;
        if (!isExpelled && report.IsLeaderless && view.LastIndex < state.MemberAt)
        {
            // Its log ends before its join, so the side of a fork that was given up seems to continue it too.
            return false;
        }

        long index = isExpelled ? view.SettledIndex : Math.Max(view.SettledIndex, Math.Min(state.MemberAt ?? 0, view.LastIndex));
        return report.CommitIndex >= index && new History(view.Lineage, index).RelationTo(new History(report.Lineage, index)) switch
        {
            // An operator who repeats a restore may mean to undo what has followed it.
            HistoryRelation.Same when index == Lineage.Restored.Index && view.Lineage.BeginsWithRestore => isExpelled,
            HistoryRelation.Same => true,

            // Earlier releases prove nothing. Their refusal counts, and the data is then kept for good.
            HistoryRelation.Unknown => isExpelled,
            _ => false,
        };
    }
}
