using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Simulation.Members;

namespace Veche.Simulation.Autopilot;

/// <summary>What must hold of a cluster that changes its own members.</summary>
internal sealed class AutopilotJudge(SimulatedWorld world, Fleet fleet)
{
    private readonly List<Entry> _committed = [];
    private readonly Dictionary<(MemberId Asker, MemberId Member), long> _heardAtNs = [];
    private ulong _cluster;

    /// <summary>The last that is committed.</summary>
    public Configuration Configuration { get; private set; } = Configuration.Empty;

    public long CommittedIndex => _committed.Count;

    public void Applies(MemberHost member, Entry entry)
    {
        _cluster = _cluster == 0 ? member.ClusterId : _cluster;
        Require(member.ClusterId == _cluster, "a second cluster was founded", $"{member.Id} has committed {entry.Position} in cluster {member.ClusterId:x}");
        if (entry.Index > _committed.Count)
        {
            _committed.Add(entry);
            Configuration = member.AppliedConfiguration;
        }

        Entry first = _committed[(int)entry.Index - 1];
        Require(first.Term == entry.Term && first.Data.Span.SequenceEqual(entry.Data.Span), "an acknowledged write is lost", $"{member.Id} has another {entry.Position}");
    }

    public void Decided(Machine machine, AutopilotOptions options, MemberView? view, Survey survey, AutopilotStep step)
    {
        MemberId self = machine.State.Id;
        foreach (AutopilotReport report in survey.Reports.Where(static report => report.State.Phase != AutopilotPhase.Removed))
        {
            _heardAtNs[(self, report.Id)] = machine.Host.LocalNow;
        }

        if (step.State?.Phase == AutopilotPhase.Removed)
        {
            world.Count(view is null ? "promises given up" : view.HasEntries ? "removed members that start over" : "blank members that start over");
            Require(view is not { HasEntries: true } || !Configuration.Contains(self), "a member has given up its data", $"{machine.Address}: {step.Status}");
        }

        if (step.Change is { } change && change.TryApply(view!.Configuration, out Configuration? next, out _))
        {
            JudgeChange(machine, options, view.Configuration, next, survey, $"{machine.Address}, in {view.Configuration}: {step.Status}");
        }

        world.Count("handovers before a removal", step.Successor is null ? 0 : 1);
    }

    /// <summary>Null when the members that are left could elect a leader.</summary>
    public string? WhyUnrecoverable()
    {
        List<MemberHost> left = fleet.Cluster.Hosts.FindAll(static host => host.IsRunning);
        MemberHost? newest = left.MaxBy(static member => (member.Log.Last.Term, member.Log.Last.Index));
        bool Runs(MemberId id) => left.Exists(member => member.Id == id);
        if (newest is { Log.Last.Index: > 0 })
        {
            return newest.Core.Configuration.HasQuorum(Runs) && (CommittedIndex == 0 || Configuration.HasQuorum(Runs)) ? null : "the majority is lost";
        }

        // A founder that is switched off may hold entries, so the others must wait for it.
        if (newest?.Core.Configuration is { } founders && !founders.HasQuorum(Runs) && founders.HasQuorum(id => Runs(id) || fleet.MachineOf(id).Host.IsOffline))
        {
            world.Count("clusters that wait for a founder");
            return "a founder that the majority needs is switched off";
        }

        return fleet.Machines.Any(static machine => machine.RemembersCluster) ? "every log is lost" : null;
    }

    private void JudgeChange(Machine leader, AutopilotOptions options, Configuration current, Configuration next, Survey survey, string detail)
    {
        bool Answered(MemberId member) => survey.Of(member) is { HasEntries: true };
        long switches = survey.Reports.Where(report => report.State.IsMemberOf(_cluster)).Append(null).Max(report => (report?.State ?? leader.State).Switches);
        Require(!(leader.Pauses ?? switches % 2 == 1), "a change while paused", detail);
        Require(current.HasQuorum(Answered) && next.HasQuorum(Answered), "a change without a healthy majority", detail);
        Require(next.Voters.Except(current.Voters).All(Answered), "a voter that has not caught up", detail);
        foreach (MemberId removed in current.Voters.Except(next.Voters))
        {
            bool isEmptied = !fleet.MachineOf(removed).HasLogOf(removed);
            bool isGone = leader.Host.LocalNow - _heardAtNs.GetValueOrDefault((leader.State.Id, removed)) >= options.ReplaceAfter.Ticks * TimeSpan.NanosecondsPerTick;
            bool isSurplus = current.Voters.Count > options.Size;
            Require(isEmptied || isSurplus || (isGone && next.Voters.Count == current.Voters.Count), "a voter is removed that may be needed", detail);
            Require(!Answered(removed) || survey.Of(removed)!.AppliedIndex < CommittedIndex || next.Voters.All(Answered), "fault tolerance is lowered", detail);
            world.Count(isEmptied ? "emptied voters removed" : isSurplus ? "surplus voters removed" : "voters replaced that are gone");
        }
    }

    private static void Require(bool holds, string property, string detail)
    {
        if (!holds)
        {
            throw new ViolationException(property, detail);
        }
    }
}
