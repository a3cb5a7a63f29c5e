using Veche.Raft;
using static Veche.Replica.Autopilot.AutopilotStep;

namespace Veche.Replica.Autopilot;

/// <summary>
/// Autopilot's decisions for one process. Its host calls <see cref="Open"/>. Then it takes a view of the member, asks the peers for their reports, calls
/// <see cref="Next"/>, carries out the step, and begins again. Other threads may read its properties and its report.
/// </summary>
/// <param name="directory">The process's.</param>
/// <param name="newId">Draws a random id.</param>
/// <param name="failed">Told what a running member could not do on its disk. The next round tries again.</param>
internal sealed class AutopilotDriver(IAutopilotDirectory directory, Func<MemberId> newId, Action<string, Exception> failed)
{
    /// <summary>A cluster at rest asks the seeds only this often, to find another history.</summary>
    private const long SeedIntervalNs = 15_000_000_000;

    private readonly OtherHistories _others = new();
    private readonly LearnerProgress _progress = new();
    private readonly DataCopies _copies = new(directory);
    private Dictionary<MemberId, long> _heardAtNs = [];
    private long _seedsDueNs = long.MinValue;

    /// <summary>Half of a member's data. The other volume may only be unmounted, so nothing is written until its cluster has added this process anew.</summary>
    private StoredMember? _incomplete;

    /// <summary>Where members have returned without data. A seed that names only ready members does not lead there.</summary>
    private MemberAddress[] _emptied = [];
    private MemberId[] _removedSpares = [];

    /// <summary>A member that has applied what was committed a round ago keeps up, however many writes have come since.</summary>
    private long? _lastCommitIndex;

    /// <summary>Once its phase is <see cref="AutopilotPhase.Removed"/>, the host stops the member and begins again with a new driver.</summary>
    public AutopilotState State { get; private set; } = new(MemberId.None);

    /// <inheritdoc cref="DataCopies.Kept"/>
    public IReadOnlyList<string> KeptCopies => _copies.Kept;

    public bool SeesOtherHistory => _others.Reports.Count > 0;

    /// <summary>Finds out who the process is. It is a member afterwards exactly if it has a member's data.</summary>
    /// <param name="findStored">The id and the cluster of the data in the directory, given what autopilot last knew; null without data.</param>
    /// <exception cref="IOException">The directory cannot be used.</exception>
    public void Open(Func<AutopilotState, StoredMember?> findStored)
    {
        directory.Sync();
        State = directory.Load() ?? new AutopilotState(newId());
        if (directory.IsAskedToLeave)
        {
            // It was meant for an earlier process, and the operator was not told that it succeeded.
            directory.IsAskedToLeave = false;
        }

        RenewIfRemoved();
        StoredMember? stored = findStored(State);
        if (stored is { Missing: not null })
        {
            _incomplete = stored;
            State = new AutopilotState(newId()) { KnowsCluster = true };
        }
        else if (stored is var (id, cluster, _))
        {
            if (State.Id != id || !State.IsMemberOf(cluster))
            {
                // Data from before autopilot was on, or restored. Saving this can wait, so a full volume does not keep the member from starting.
                State = new AutopilotState(id) { Phase = AutopilotPhase.Member, ClusterId = cluster };
            }
        }
        else if (State.Phase == AutopilotPhase.Member)
        {
            // Its log is lost, and with it what this id has voted for and acknowledged.
            Save(State with { Phase = AutopilotPhase.Removed });
            RenewIfRemoved();
        }
    }

    public AutopilotReport Report(AutopilotOptions options, MemberView? view, AutopilotStatus status) =>
        new(State, options.Token, options.Address, options.Size, status)
        {
            MayFound = options.MayFound,
            Zone = options.Zone,
            Summary = view?.Summary ?? string.Empty,
            HasEntries = view?.HasEntries ?? false,
            CommitIndex = view?.CommitIndex ?? 0,
            AppliedIndex = view is { IsSuspended: true } ? -1 : view?.AppliedIndex ?? 0,
            Members = view is { IsCommitted: true, HasEntries: true } ? view.Members : [],
            Lineage = view?.Lineage ?? Forks.Lineage.Empty,
            IsLeaderless = view is null || view.Leader.IsNone || view.Expulsion != Expulsion.None,
            RemovedSpares = _removedSpares,
        };

    /// <summary>False when the members' own reports are enough.</summary>
    public bool NeedsSeeds(AutopilotOptions options, MemberView view, Survey members, long nowNs)
    {
        if (view.Leader.IsNone || members.Of(view.Leader) is null || view.HasMetFork || SeesOtherHistory)
        {
            return true;
        }

        return view.Members.Any(member => members.Of(member.Id) is null)
            || (view.Leader == State.Id && (view.Configuration.Voters.Count != options.Size || nowNs >= _seedsDueNs));
    }

    /// <summary>Those that are asked at their addresses, beside the seeds, unless they have answered.</summary>
    public IEnumerable<MemberAddress> KnownMembers(MemberView? view) => (view?.Members ?? State.Members).Union(_emptied);

    /// <summary>Decides a round, and saves the state that follows from it.</summary>
    /// <param name="options">The settings now.</param>
    /// <param name="view">From before the survey; null unless it is a member.</param>
    /// <param name="survey">With this process's own report, if it is a member or a seed leads to it.</param>
    /// <param name="pauses">Whether an operator has just asked this member to pause or to resume.</param>
    /// <param name="nowNs">The time.</param>
    /// <exception cref="IOException">It is no member yet, and the directory cannot be used.</exception>
    public AutopilotStep Next(AutopilotOptions options, MemberView? view, Survey survey, bool? pauses, long nowNs)
    {
        if (view is not null)
        {
            return NextOfMember(options, view, survey, pauses, nowNs);
        }

        if (_incomplete is not null)
        {
            return NextOfIncomplete(_incomplete, options, survey);
        }

        AutopilotState state = Learn(State, options, view, survey);
        AutopilotStep step = state.Phase == AutopilotPhase.Spare ? Bootstrap.OfSpare(state, options, survey) : Bootstrap.OfFounder(state, survey);
        Save(step.State ?? state);
        RenewIfRemoved();
        return step;
    }

    private static AutopilotState Learn(AutopilotState state, AutopilotOptions options, MemberView? view, Survey survey)
    {
        if (view is { IsCommitted: true, HasEntries: true } && view.Configuration.Contains(state.Id))
        {
            state = state.Members.SequenceEqual(view.Members) ? state : state with { Members = view.Members };
            state = state with { MemberAt = state.MemberAt ?? view.CommitIndex };
        }

        return state with
        {
            KnowsCluster = state.KnowsCluster || survey.Reports.Any(report => report.HasEntries && report.Token == options.Token),
            Switches = survey.Reports.Where(report => report.State.IsMemberOf(state.ClusterId)).Select(static report => report.State.Switches)
                .Append(state.Switches).Max(),
        };
    }

    private AutopilotStep NextOfIncomplete(StoredMember stored, AutopilotOptions options, Survey survey)
    {
        AutopilotStep step = Bootstrap.OfSpare(State, options, survey);
        if (step.State is { Phase: AutopilotPhase.Removed })
        {
            State = State.Renewed(newId());
        }

        if (step.State is not { } joined || !joined.IsMemberOf(stored.ClusterId))
        {
            return Wait($"{stored.Missing}. If that volume is not mounted, mount it and restart. Nothing is changed until a majority of cluster "
                + $"{stored.ClusterId:x} adds this process under a new id. If there is none, see {options.Runbook}");
        }

        directory.Save(new AutopilotState(stored.Id) { Phase = AutopilotPhase.Removed, KnowsCluster = true });
        directory.PutAside(stored.Id);
        _incomplete = null;
        Save(joined);
        return step;
    }

    private AutopilotStep NextOfMember(AutopilotOptions options, MemberView view, Survey all, bool? pauses, long nowNs)
    {
        AutopilotState before = State;
        if (all.Seeded.Count > 0)
        {
            _seedsDueNs = nowNs + SeedIntervalNs;
            _removedSpares = [.. all.Reports
                .Where(report => report.State.Phase == AutopilotPhase.Spare && view.HasRemoved(report.Id))
                .Select(static report => report.Id)
                .Take(AutopilotOptions.MaxSeeds)];
        }

        // A member that has another history counts as silent.
        _others.Update(before, options, view, all, nowNs);
        Survey survey = all with { Reports = [.. all.Reports.Except(_others.Reports)] };
        AutopilotState state = Learn(before, options, view, survey);
        if (pauses == !state.IsPaused)
        {
            state = state with { Switches = state.Switches + 1 };
        }

        bool isComplete = view.Configuration.Voters.Count >= options.Size;
        _emptied = [.. view.Members.Where(survey.IsEmptied).UnionBy(isComplete ? [] : _emptied, static member => member.Address)];
        bool isAskedToLeave = directory.IsAskedToLeave;
        DepartureReason? departure = isAskedToLeave && SeesOtherHistory ? DepartureReason.OtherHistoryChosen : Departure.Of(state, view, all);
        AutopilotStep step = departure is { } reason ? Leave(state, reason.Describe()) : OfMember(state, options, view, survey, nowNs);
        Require(!step.Suspends || step is { Change: null, Successor: null }, "A suspended member changes nothing.");
        Try("cannot save its state", () => Save(step.State ?? state));
        if (isAskedToLeave)
        {
            Try("cannot answer `veche autopilot leave`", () => directory.IsAskedToLeave = false);
        }

        bool isHealthy = step.Status.Activity == AutopilotActivity.Idle && view.IsCommitted && view.Configuration.IsVoter(state.Id);
        Try("cannot delete the data of a removed member", () => _copies.Sweep(state, view, survey, isHealthy));

        bool HasStored(MemberId member) => survey.Of(member)?.State.Switches == State.Switches;
        return step with
        {
            IsSwitchStored = pauses == State.IsPaused && HasStored(view.Leader) && view.Configuration.HasQuorum(HasStored),
            Departed = [.. before.Members.Select(static member => member.Id).Except(State.Members.Select(static member => member.Id))],
            Moved = [.. survey.Reports
                .Where(report => report.Id != state.Id && report.State.IsMemberOf(state.ClusterId))
                .Select(static report => new MemberAddress(report.Id, report.Address))
                .Except(view.Members)],
        };
    }

    private AutopilotStep OfMember(AutopilotState state, AutopilotOptions options, MemberView view, Survey survey, long nowNs)
    {
        AutopilotStep step = InOneHistory(state, options, view, survey, nowNs);
        bool suspends = view.Expulsion != Expulsion.None || _others.IsOutnumbered;
        if (SeesOtherHistory)
        {
            // Two clusters that both serve would compete for the spares.
            bool mayWork = !suspends && step.Status.Activity == AutopilotActivity.Working && _others.Reports.All(static report => report.IsLeaderless);
            return mayWork ? step : Wait(_others.Description) with { Suspends = suspends };
        }

        return suspends
            ? Wait("a peer refuses this member. It keeps its data, and does not vote, until a member whose history continues its own answers at a seed. "
                + "If you have given up the history of that peer, restart this member") with
            {
                Suspends = true,
            }
            : step;
    }

    private AutopilotStep InOneHistory(AutopilotState state, AutopilotOptions options, MemberView view, Survey survey, long nowNs)
    {
        long caughtUpAt = _lastCommitIndex ?? view.CommitIndex;
        _lastCommitIndex = view.CommitIndex;
        _progress.Update(options, view, survey, nowNs);
        _heardAtNs = view.Configuration.AllMembers.ToDictionary(
            static member => member,
            member => survey.Of(member) is not null || survey.WithoutAutopilot.Contains(member) ? nowNs : _heardAtNs.GetValueOrDefault(member, nowNs));
        if (view.Leader.IsNone)
        {
            return Wait(WhyNoLeader(options, view, survey));
        }

        if (state.IsPaused)
        {
            return new AutopilotStep(new AutopilotStatus(AutopilotActivity.Paused, "no member is added, replaced or removed until it is resumed"));
        }

        if (view.Leader == state.Id)
        {
            return new Reconciler(state, options, view, survey, caughtUpAt, IsGone, _progress).Next();
        }

        if (survey.Of(view.Leader) is { } leader)
        {
            return new AutopilotStep(leader.Status);
        }

        return Wait(survey.WithoutAutopilot.Contains(view.Leader) ? "autopilot is not on at the leader" : "the leader does not answer");

        bool IsGone(MemberId member) => nowNs - _heardAtNs[member] > options.ReplaceAfter.Ticks * TimeSpan.NanosecondsPerTick;
    }

    private void RenewIfRemoved()
    {
        if (State.Phase == AutopilotPhase.Removed)
        {
            directory.PutAside(State.Id);
            Save(State.Renewed(newId()));
        }
    }

    private void Save(AutopilotState next)
    {
        Require(next.Id == State.Id ? next.Phase >= State.Phase : State.Phase == AutopilotPhase.Removed, "An id moves only forward through its phases.");
        Require(next.KnowsCluster || !State.KnowsCluster, "A process never forgets that it has seen a cluster.");
        if (next != State)
        {
            directory.Save(next);
            State = next;
        }
    }

    private void Try(string otherwise, Action action)
    {
        try
        {
            action();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            failed(otherwise, exception);
        }
    }

    private static void Require(bool holds, string invariant)
    {
        if (!holds)
        {
            throw new InvariantBrokenException(invariant);
        }
    }

    private static string WhyNoLeader(AutopilotOptions options, MemberView view, Survey survey)
    {
        List<MemberAddress> emptied = [.. view.Voters.Where(survey.IsEmptied)];
        List<MemberAddress> silent = [.. view.Voters.Where(voter => survey.Of(voter.Id) is null && !survey.WithoutAutopilot.Contains(voter.Id))];
        bool AreMajority(List<MemberAddress> voters) => voters.Count > 0 && view.Configuration.IsLost(id => voters.Exists(voter => voter.Id == id));
        return AreMajority(emptied)
            ? $"the majority is lost: {List(emptied.Select(static voter => voter.Address))} returned without data. "
                + $"Autopilot never recovers from that, since acknowledged writes may be lost: see {options.Runbook}"
            : AreMajority(silent)
            ? $"no majority: {List(silent.Select(static voter => voter.Address))} do not answer as members. If they are lost for good, see {options.Runbook}"
            : "no leader is known";
    }
}
