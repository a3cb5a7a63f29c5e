using Veche.Replica.Integrity;
using static Veche.Replica.Autopilot.AutopilotStep;

namespace Veche.Replica.Autopilot;

/// <summary>
/// How a process without data becomes a member. It joins when a cluster has added it. A cluster is founded only when every seed answers and none knows of
/// one, and only after all founders have promised their ids to it. An id is promised once, so two clusters never share a founder.
/// </summary>
internal static class Bootstrap
{
    public static AutopilotStep OfSpare(AutopilotState state, AutopilotOptions options, Survey survey)
    {
        List<AutopilotReport> ours = [.. survey.Reports.Where(report => report.Token == options.Token)];
        if (ours.Exists(report => report.RemovedSpares.Contains(state.Id)))
        {
            return Leave(state, "this process was added and removed again before it joined");
        }

        if (ours.Find(report => report.Members.Any(member => member.Id == state.Id)) is { } host)
        {
            return Work($"joining the cluster of {host.Address}") with
            {
                State = state with
                {
                    Phase = AutopilotPhase.Member,
                    ClusterId = host.State.ClusterId,
                    Members = host.Members,
                    Joins = true,
                    MemberAt = host.CommitIndex,
                    Switches = host.State.Switches,
                },
            };
        }

        if (ours.Find(static report => report.HasEntries) is { } member)
        {
            return Wait($"this process is a spare until the cluster adds it. The cluster's autopilot is {member.Status}");
        }

        if (FindObstacle(state, options, survey) is { } obstacle)
        {
            return Wait($"no cluster is founded: {obstacle.Describe(options)}");
        }

        MemberAddress[] founders = [.. ours
            .OrderBy(static report => report.Address, StringComparer.Ordinal)
            .Take(options.Size)
            .Select(static report => new MemberAddress(report.Id, report.Address))];
        ulong cluster = StateDigest.InOrder([.. founders.SelectMany(static founder => BitConverter.GetBytes(founder.Id.Value))]) | 1;
        string names = List(founders.Select(static founder => founder.Address));
        return ours.Find(report => report.State.Phase != AutopilotPhase.Spare && report.State.ClusterId != cluster) is { } taken
            ? Wait($"no cluster is founded: {taken.Address} is founding one with other members")
            : !founders.Contains(new MemberAddress(state.Id, options.Address)) ? Wait($"this process is a spare; {names} found the cluster")
            : Work($"founding a cluster of {names}") with
            {
                State = state with { Phase = AutopilotPhase.Promised, ClusterId = cluster, Members = founders, MemberAt = 0 },
            };
    }

    public static AutopilotStep OfFounder(AutopilotState state, Survey survey)
    {
        List<MemberAddress> missing = [.. state.Members.Where(founder => survey.Of(founder.Id)?.State.ClusterId != state.ClusterId)];
        if (missing.Count == 0 || survey.Reports.Any(report => report.State.IsMemberOf(state.ClusterId)))
        {
            return Work("all founders agree") with { State = state with { Phase = AutopilotPhase.Member } };
        }

        bool CannotAgree(MemberAddress founder) => survey.Of(founder.Id) is { } report
            ? report.State.Phase != AutopilotPhase.Spare || WouldNotPromise(report)
            : survey.IsEmptied(founder) || (survey.SilentSeeds.Count == 0 && !survey.Seeded.Contains(founder.Address));
        bool WouldNotPromise(AutopilotReport spare) => spare.Size != state.Members.Count || survey.Reports.Any(IsPreferred);
        bool IsPreferred(AutopilotReport other) => !state.Members.Any(founder => founder.Id == other.Id)
            && string.CompareOrdinal(other.Address, state.Members[^1].Address) < 0;
        string names = List(missing.Select(static founder => founder.Address));
        return missing.Exists(CannotAgree) ? Leave(state, $"{names} will not found the same cluster") : Wait($"the founders {names} have not agreed yet");
    }

    /// <summary>
    /// A founder without entries whose cluster can never elect a leader loses nothing by leaving it. While a seed is silent, a founder's directory may
    /// only have moved there, and no other cluster could be founded anyway.
    /// </summary>
    public static bool HasFailed(AutopilotState state, MemberView view, Survey survey) =>
        !state.Joins && !view.HasEntries && survey.SilentSeeds.Count == 0
        && !survey.Reports.Any(report => report.HasEntries && report.State.ClusterId == state.ClusterId)
        && view.Configuration.IsLost(id => view.Members.Any(member => member.Id == id && survey.IsEmptied(member)));

    private static BootstrapObstacle? FindObstacle(AutopilotState state, AutopilotOptions options, Survey survey)
    {
        string[] Those(Func<AutopilotReport, bool> are) => [.. survey.Reports.Where(are).Select(static report => report.Address)];
        if (!options.MayFound)
        {
            return new(BootstrapRule.SettingsAllowIt, []);
        }

        if (state.KnowsCluster)
        {
            return new(BootstrapRule.NoClusterSeenHere, []);
        }

        if (survey.SilentSeeds.Count > 0)
        {
            return new(BootstrapRule.EverySeedAnswers, survey.SilentSeeds);
        }

        if (Those(static report => report.State.KnowsCluster || report.HasEntries || !report.MayFound) is [_, ..] knowing)
        {
            return new(BootstrapRule.NoClusterSeenElsewhere, knowing);
        }

        if (Those(report => report.Token != options.Token) is [_, ..] foreign)
        {
            return new(BootstrapRule.SameToken, foreign);
        }

        if (Those(report => report.Size != options.Size) is [_, ..] resized)
        {
            return new(BootstrapRule.SameSize, resized);
        }

        string[] all = Those(static _ => true);
        if (all.Distinct().Count() < all.Length)
        {
            return new(BootstrapRule.DistinctAddresses, all);
        }

        if (Those(report => survey.Reports.Count(other => other.Id == report.Id) > 1) is [_, ..] clones)
        {
            return new(BootstrapRule.DistinctIds, clones);
        }

        if (survey.Of(state.Id) is null)
        {
            return new(BootstrapRule.IsSeed, []);
        }

        return all.Length < options.Size ? new(BootstrapRule.EnoughProcesses, all) : null;
    }
}
