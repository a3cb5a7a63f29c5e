using Veche.Raft;
using static Veche.Replica.Autopilot.AutopilotStep;

namespace Veche.Replica.Autopilot;

/// <summary>Chooses the leader's next goal towards the wanted size. It follows from the configuration and one survey, so any leader can continue.</summary>
/// <param name="self">The leader.</param>
/// <param name="options">Its settings.</param>
/// <param name="view">Its configuration.</param>
/// <param name="survey">Who has answered.</param>
/// <param name="caughtUpAt">A member keeps up when it has applied this index.</param>
/// <param name="isGone">Whether a member has been silent for <see cref="AutopilotOptions.ReplaceAfter"/>.</param>
internal sealed class Reconciler(AutopilotState self, AutopilotOptions options, MemberView view, Survey survey, long caughtUpAt, Func<MemberId, bool> isGone)
{
    private readonly List<MemberAddress> _voters = [.. view.Voters];

    public AutopilotStep Next()
    {
        if (WhyNotNow() is { } obstacle)
        {
            return Wait(obstacle.Explain(options));
        }

        // It can never vote again, so the cluster tolerates no fewer failures without it.
        if (Find(view.Members, survey.IsEmptied) is { } emptied)
        {
            return Pursue(MembershipGoal.Without(emptied.Id), $"removing {emptied.Address}, which has returned without its data");
        }

        List<MemberAddress> learners = [.. view.Members.Except(_voters)];
        if (Find(learners, learner => isGone(learner.Id)) is { } lost)
        {
            return Pursue(MembershipGoal.Without(lost.Id), $"removing the learner {lost.Address}, which is gone");
        }

        if (_voters.Count > options.Size)
        {
            return Shrink();
        }

        MemberAddress? gone = Find(_voters, voter => isGone(voter.Id));
        bool needsVoter = _voters.Count < options.Size || gone is not null;
        return Find(learners, learner => survey.Of(learner.Id) is not null) switch
        {
            { } learner when !needsVoter => Pursue(MembershipGoal.Without(learner.Id), $"removing the learner {learner.Address}, which is not needed"),
            { } learner when !KeepsUp(learner) => Work($"the learner {learner.Address} is catching up"),
            { } learner when _voters.Count < options.Size => Pursue(new(learner.Id, learner.Address, MemberId.None), $"promoting {learner.Address}"),
            { } learner => Pursue(new(learner.Id, learner.Address, gone!.Value.Id), $"replacing {gone.Value.Address} with {learner.Address}"),
            _ when learners is [var silent, ..] => Work($"the learner {silent.Address} has not answered yet"),
            _ when needsVoter => AddSpare(gone),
            _ when Lagging() is { Length: > 0 } lagging =>
                Wait($"{lagging} does not answer or keep up. A spare replaces a member that has been silent for {options.ReplaceAfter:g}"),
            _ => new AutopilotStep(new AutopilotStatus(AutopilotActivity.Idle, $"the cluster has the wanted size of {options.Size}")),
        };
    }

    private Obstacle? WhyNotNow() => view.Configuration switch
    {
        var current when current.IsJoint || !view.IsCommitted => new(ObstacleKind.Uncommitted),
        var current when current.Witnesses.Count > 0 || current.Quorums != QuorumSizes.Majority => new(ObstacleKind.SpecialQuorums),
        _ when Voters(voter => survey.WithoutAutopilot.Contains(voter.Id)) is { Length: > 0 } without => new(ObstacleKind.AutopilotOff, without),
        _ when Voters(voter => survey.Of(voter.Id)?.Size is { } size && size != options.Size) is { Length: > 0 } other => new(ObstacleKind.OtherSize, other),
        _ when Reporter(report => report.Id == self.Id && report.Address != options.Address) is { } twin => new(ObstacleKind.Twin, twin),
        _ when Reporter(report => report.HasEntries && report.State.ClusterId != self.ClusterId) is { } foreign => new(ObstacleKind.OtherCluster, foreign),
        var current when !current.HasQuorum(id => KeepsUp(new MemberAddress(id, string.Empty))) => new(ObstacleKind.NoMajority, Lagging()),
        _ => null,
    };

    /// <summary>The planner's next step. In the server, the configuration has no addresses.</summary>
    private AutopilotStep Pursue(MembershipGoal goal, string what) => goal.Next(view.Configuration, self.Id, mayHaveBegun: true, goal.Address) switch
    {
        { Refusal: { } refusal } => Wait($"{what} is not possible: {refusal}"),
        { Change: { } change } => Work(what) with { Change = change },
        { Action: MembershipAction.TransferLeadership } when Find(_voters.OrderBy(static voter => voter.Address, StringComparer.Ordinal), MayLead) is { } next =>
            Work($"{options.Address} hands leadership to {next.Address} before it is removed") with { Successor = next.Id },
        var step => throw new InvariantBrokenException($"autopilot has chosen {goal} in {view.Configuration}, which leads to {step}"),
    };

    private AutopilotStep Shrink()
    {
        MemberAddress leaving = _voters
            .OrderBy(voter => !isGone(voter.Id))
            .ThenBy(voter => survey.Seeded.Contains(voter.Address))
            .ThenBy(KeepsUp)
            .ThenByDescending(static voter => voter.Address, StringComparer.Ordinal)
            .First();
        if (KeepsUp(leaving) && Lagging() is { Length: > 0 } lagging)
        {
            return Wait($"{leaving.Address} is to be removed, but is needed while {lagging} does not answer or keep up");
        }

        return Pursue(MembershipGoal.Without(leaving.Id), $"removing {leaving.Address}, for a size of {options.Size}");
    }

    private AutopilotStep AddSpare(MemberAddress? gone)
    {
        AutopilotReport? spare = survey.Reports
            .Where(report => report.State.Phase == AutopilotPhase.Spare && report.Token == options.Token)
            .Where(report => !view.Members.Any(member => member.Id == report.Id || member.Address == report.Address))
            .MinBy(static report => report.Address, StringComparer.Ordinal);
        if (spare is null)
        {
            string need = gone is { Address: var address } ? $"{address} is gone" : $"the cluster has {_voters.Count} of {options.Size} voters";
            return Wait($"{need}, and no spare answers at the seeds{(survey.SilentSeeds.Count > 0 ? $": {List(survey.SilentSeeds)}" : string.Empty)}");
        }

        return Pursue(new(spare.Id, spare.Address, MemberId.None), $"adding {spare.Address} as a learner");
    }

    private bool KeepsUp(MemberAddress member) => survey.Of(member.Id) is { HasEntries: true } report && report.AppliedIndex >= caughtUpAt;

    private bool MayLead(MemberAddress voter) => voter.Id != self.Id && view.Configuration.MayTakeOver(voter.Id);

    private string Lagging() => Voters(voter => !KeepsUp(voter));

    private string Voters(Func<MemberAddress, bool> matches) => List(_voters.Where(matches).Select(static voter => voter.Address));

    private string? Reporter(Func<AutopilotReport, bool> matches) => survey.Reports.FirstOrDefault(matches)?.Address;

    private static MemberAddress? Find(IEnumerable<MemberAddress> members, Func<MemberAddress, bool> matches) =>
        members.Where(matches).Cast<MemberAddress?>().FirstOrDefault();
}
