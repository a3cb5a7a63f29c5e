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
/// <param name="progress">Of the learners.</param>
internal sealed class Reconciler(
    AutopilotState self, AutopilotOptions options, MemberView view, Survey survey, long caughtUpAt, Func<MemberId, bool> isGone, LearnerProgress progress)
{
    private readonly List<MemberAddress> _voters = [.. view.Voters];

    public AutopilotStep Next()
    {
        if (WhyNotNow() is { } obstacle)
        {
            return Wait(obstacle.Explain(options));
        }

        if (Find(view.Members, HasMoved) is { } moved)
        {
            var change = new ConfigurationChange([], default) { Addresses = view.Members.ToDictionary(static member => member.Id, AddressOf) };
            return Work($"storing {AddressOf(moved)} as the address of member {moved.Id}") with { Change = change };
        }

        // It can never vote again, so the cluster tolerates no fewer failures without it. One whose address another member has taken may have moved too.
        if (Find(view.Members, member => survey.IsEmptied(member) && view.Members.Count(other => other.Address == member.Address) == 1) is { } emptied)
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
            { } learner when !needsVoter && !Spreads(ZoneOf(learner)) =>
                Pursue(MembershipGoal.Without(learner.Id), $"removing the learner {learner.Address}, which is not needed"),
            { } learner when progress.IsStalled(learner) => GiveUp(learner, needsVoter),
            { } learner when !KeepsUp(learner) => Work($"the learner {learner.Address} is catching up"),
            { } learner when _voters.Count < options.Size || gone is null =>
                Pursue(new(learner.Id, learner.Address, MemberId.None), $"promoting {learner.Address}"),
            { } learner => Pursue(new(learner.Id, learner.Address, gone.Value.Id), $"replacing {gone.Value.Address} with {learner.Address}"),
            _ when learners is [var silent, ..] => Work($"the learner {silent.Address} has not answered yet"),
            _ when needsVoter => AddSpare(gone),
            _ when Lagging() is { Length: > 0 } lagging =>
                Wait($"{lagging} does not answer or keep up. A spare replaces a member that has been silent for {options.ReplaceAfter:g}"),
            _ when BestSpare(needsVoter) is { } spare =>
                Pursue(new(spare.Id, spare.Address, MemberId.None), $"adding {spare.Address} as a learner, to spread the voters over the zones"),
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
            .ThenByDescending(voter => VotersIn(ZoneOf(voter)))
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
        if (BestSpare(needsVoter: true) is not { } spare)
        {
            string need = gone is { Address: var address } ? $"{address} is gone" : $"the cluster has {_voters.Count} of {options.Size} voters";
            return Wait($"{need}, and no spare answers at the seeds{(survey.SilentSeeds.Count > 0 ? $": {List(survey.SilentSeeds)}" : string.Empty)}");
        }

        return Pursue(new(spare.Id, spare.Address, MemberId.None), $"adding {spare.Address} as a learner");
    }

    private AutopilotStep GiveUp(MemberAddress learner, bool needsVoter)
    {
        string cause = $"has applied nothing for over {options.ReplaceAfter:g}. Its disk may be too small for the data: see its log";
        return BestSpare(needsVoter) is { } spare && progress.FailuresAt(spare.Address) <= progress.FailuresAt(learner.Address)
            ? Pursue(MembershipGoal.Without(learner.Id), $"removing the learner {learner.Address} to try another spare. It {cause}")
            : Wait($"the learner {learner.Address} {cause}. No better spare answers");
    }

    private AutopilotReport? BestSpare(bool needsVoter) => survey.Reports
        .Where(report => report.State.Phase == AutopilotPhase.Spare && report.Token == options.Token && !view.HasRemoved(report.Id))
        .Where(report => !view.Members.Any(member => member.Id == report.Id || member.Address == report.Address))
        .Where(report => needsVoter || (Spreads(report.Zone) && progress.FailuresAt(report.Address) == 0))
        .OrderBy(report => progress.FailuresAt(report.Address))
        .ThenBy(static report => report.Zone.Length == 0)
        .ThenBy(report => VotersIn(report.Zone))
        .ThenBy(static report => report.Address, StringComparer.Ordinal)
        .FirstOrDefault();

    /// <summary>True when all zones are known, and another has two voters more. <see cref="Shrink"/> removes one of those once the new member votes.</summary>
    private bool Spreads(string zone) =>
        zone.Length > 0 && VotersIn(string.Empty) == 0 && _voters.Exists(voter => VotersIn(ZoneOf(voter)) > VotersIn(zone) + 1);

    private int VotersIn(string zone) => _voters.Count(voter => ZoneOf(voter) == zone);

    private string ZoneOf(MemberAddress member) => survey.Of(member.Id)?.Zone ?? string.Empty;

    /// <summary>The address that a member reports, unless a second process claims its id or that address.</summary>
    private string AddressOf(MemberAddress member) =>
        survey.Of(member.Id) is { } own && survey.Reports.All(other => (other.Id == own.Id) == (other.Address == own.Address)) ? own.Address : member.Address;

    /// <summary>Before the configuration has addresses, the leader knows only its new one, and the others only its old one.</summary>
    private bool HasMoved(MemberAddress member) => AddressOf(member) != member.Address
        || (member.Id == self.Id && view.Configuration.AddressOf(self.Id) is null
            && _voters.Where(KeepsUp).SelectMany(voter => survey.Of(voter.Id)!.Members).Any(listed => listed.Id == self.Id && listed != member));

    private bool KeepsUp(MemberAddress member) => survey.Of(member.Id) is { HasEntries: true } report && report.AppliedIndex >= caughtUpAt;

    private bool MayLead(MemberAddress voter) => voter.Id != self.Id && view.Configuration.MayTakeOver(voter.Id);

    private string Lagging() => Voters(voter => !KeepsUp(voter));

    private string Voters(Func<MemberAddress, bool> matches) => List(_voters.Where(matches).Select(static voter => voter.Address));

    private string? Reporter(Func<AutopilotReport, bool> matches) => survey.Reports.FirstOrDefault(matches)?.Address;

    private static MemberAddress? Find(IEnumerable<MemberAddress> members, Func<MemberAddress, bool> matches) =>
        members.Where(matches).Cast<MemberAddress?>().FirstOrDefault();
}
