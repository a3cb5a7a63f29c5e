using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Members;

namespace Veche.Simulation.Faults;

/// <summary>The people who run the cluster: they replace members whose disks are lost, let others come and go, and hand leadership over.</summary>
internal sealed partial class Operator(StoreScenario world, SimulationRandom random)
{
    private const long LookEveryNs = 1_000_000_000;

    /// <summary>Luck of its own: a world in which no witnesses join does what it did.</summary>
    private readonly SimulationRandom _witnessLuck = new(world.Plan.Seed ^ 0x317E_5502);

    private long _token;
    private bool _isOver;

    public void Begin() => world.Later(LookEveryNs, Look);

    public void End()
    {
        _isOver = true;
        FinishMoves();
    }

    /// <summary>Hands leadership over to somebody, or to the best.</summary>
    public void Transfer()
    {
        if (Leader() is { } leader)
        {
            MemberId to = random.Chance(0.5) ? MemberId.None : random.Pick(leader.Core.Configuration.AllMembers);
            world.Count("transfers asked for");
            leader.Step(new ReplicaInput.Transfer(++_token, to));
        }
    }

    /// <summary>Adds, promotes or removes somebody.</summary>
    public void ChangeMembers()
    {
        // Now and then by somebody who does not wait for the last change to end.
        for (int changes = random.Chance(0.3) ? random.Between(2, 3) : 1; changes > 0; changes--)
        {
            ChangeSomething();
        }
    }

    /// <summary>Somebody new leads; an eager operator asks at once, whatever the leader before has left half done.</summary>
    public void Elected(Member leader)
    {
        if (_isOver || !world.Plan.Faults.Has(FaultKind.Membership) || !random.Chance(0.5))
        {
            return;
        }

        for (int changes = random.Between(1, 4); changes > 0; changes--)
        {
            world.Later(random.Exponential(10_000_000), () =>
            {
                if (!_isOver && Leader() == leader)
                {
                    ChangeSomething();
                }
            });
        }
    }

    /// <summary>Unplanned and unchecked, as with <c>--strict-reconfig-check=false</c>: the protocol alone must keep the data safe.</summary>
    private void ChangeSomething()
    {
        if (Leader() is not { } leader)
        {
            return;
        }

        Configuration configuration = leader.Core.Configuration;
        switch (random.Below(4))
        {
            case 0:
                ConfigurationOperation adding = random.Chance(0.3) ? ConfigurationOperation.AddVoter : ConfigurationOperation.AddLearner;
                if (Newcomer(leader) is { } newcomer)
                {
                    Change(leader, adding, newcomer);
                }

                break;
            case 1 when configuration.Learners.Count > 0:
                Change(leader, ConfigurationOperation.Promote, random.Pick(configuration.Learners));
                break;
            case 2 when configuration.AllMembers.Count > 2:
                MemberId leaving = random.Pick(configuration.AllMembers);
                if (RemainsSafeWithout(configuration, leaving))
                {
                    Change(leader, ConfigurationOperation.Remove, leaving);
                }

                break;
            case 3 when BestLearner(leader) is { } learner:
                Change(leader, ConfigurationOperation.Promote, learner);
                break;
        }

        if (random.Chance(0.3))
        {
            // Leadership goes while the change is under way.
            world.Later(random.Exponential(3_000_000), () =>
            {
                if (!_isOver)
                {
                    Transfer();
                }
            });
        }
    }

    /// <summary>The best leader there is to talk to.</summary>
    public Member? Leader() => (Member?)world.Cluster.Leader?.Application;

    private void Look()
    {
        if (_isOver)
        {
            return;
        }

        FinishMoves();
        if (Leader() is { } leader)
        {
            Replace(leader);
            RetireThoseWhoLeft(leader);
        }

        world.Later(LookEveryNs + random.Exponential(LookEveryNs), Look);
    }

    /// <summary>One step on the way from a lost disk to a new member: remove, add, promote.</summary>
    private void Replace(Member leader)
    {
        Configuration configuration = leader.Core.Configuration;
        foreach (MemberId id in configuration.AllMembers)
        {
            if (world.Find(id) is { State: MemberState.Ruined } && RemainsSafeWithout(configuration, id))
            {
                Pursue(leader, MembershipGoal.Without(id));
                return;
            }
        }

        if (configuration.Voters.Count >= world.Plan.Nodes || configuration.IsJoint)
        {
            return;
        }

        MemberId? joining = configuration.Learners.Count == 0 ? Newcomer(leader) : BestLearner(leader);
        if (joining is { } added)
        {
            Pursue(leader, new MembershipGoal(added, string.Empty, MemberId.None));
        }
    }

    /// <summary>The planner's next step, under the leader's check, in every third world. In the others the operator asks directly.</summary>
    private void Pursue(Member leader, MembershipGoal goal)
    {
        Configuration current = leader.Core.Configuration;
        if (world.Plan.Seed % 3 != 0)
        {
            ConfigurationOperation adding = current.IsLearner(goal.Add) ? ConfigurationOperation.Promote : ConfigurationOperation.AddLearner;
            Change(leader, goal.Add.IsNone ? ConfigurationOperation.Remove : adding, goal.Add.IsNone ? goal.Remove : goal.Add);
        }
        else if (!current.IsJoint && goal.Next(current, leader.Id, mayHaveBegun: true, goal.Address).Change is { Operations: [var (operation, member)] })
        {
            world.Count("planned changes");
            Change(leader, operation, member, new MembershipChecks([], []) { Addressed = current.Learners });
        }
    }

    private static MemberId? BestLearner(Member leader) => leader.Core.Followers
        .Where(one => leader.Core.Configuration.IsLearner(one.Member) && one.RecentlyActive && one.Match + 50 >= leader.Core.LastPosition.Index)
        .Select(static one => (MemberId?)one.Member)
        .FirstOrDefault();

    private MemberId? Newcomer(Member leader)
    {
        // Somebody who was started and never came in is asked again before another one is.
        Member? newcomer = world.Members.LastOrDefault(member =>
            member.IsRunning && member.Number >= world.Plan.Nodes && member.Core.Configuration.AllMembers.Count == 0 && !_askedToLeave.Contains(member.Id));
        if (newcomer is null)
        {
            if (world.Members.Count == StoreScenario.MaxMembers)
            {
                return null;
            }

            newcomer = world.AddMember(joins: true, isWitness: world.Plan.Habits.AddsWitnesses && _witnessLuck.Chance(0.4), UrlsForNewcomer(leader));
            newcomer.Host.Start();
            world.Count("members started");
        }

        return leader.Core.Configuration.Contains(newcomer.Id) ? null : newcomer.Id;
    }

    private void Change(Member leader, ConfigurationOperation operation, MemberId member, MembershipChecks? checks = null)
    {
        Member changed = world.Find(member)!;
        bool joins = operation is ConfigurationOperation.AddVoter or ConfigurationOperation.AddLearner;
        ConfigurationChange change = ConfigurationChange.Of(operation, member, ContextOf(operation, changed)) with
        {
            Witnesses = joins && changed.IsWitness ? [member] : [],
        };
        Configuration current = leader.Core.Configuration;
        if (changed.IsWitness
            && operation != ConfigurationOperation.Remove
            && !(change.TryApply(current, out Configuration? next, out _) && world.Atlas.Survives(next)))
        {
            // There would be too many of them, or commits with their help would stand on too few disks that are whole. Somebody else may join.
            if (joins && !current.IsJoint)
            {
                changed.Host.Retire();
            }

            return;
        }

        world.Count(changed.IsWitness && joins ? "witnesses asked to join" : "changes asked for");
        world.Note(leader.Number, $"is asked to {operation} {member}");
        leader.Step(new ReplicaInput.Reconfigure(++_token, change) { Checks = checks });
    }

    private bool RemainsSafeWithout(Configuration configuration, MemberId leaving)
    {
        // One that does not fit, because of the sizes of quorums or of who may lead, would be refused.
        return ConfigurationChange.Of(ConfigurationOperation.Remove, leaving).TryApply(configuration, out Configuration? next, out _)
            && world.Atlas.Survives(next.IsJoint ? next.LeaveJoint() : next);
    }

    private void RetireThoseWhoLeft(Member leader)
    {
        RaftCore core = leader.Core;
        if (core.Configuration.IsJoint || core.ConfigurationIndex > core.CommitIndex)
        {
            return;
        }

        foreach (Member member in world.Members)
        {
            if (member.State is MemberState.Up or MemberState.Down
                && !core.Configuration.Contains(member.Id)
                && member.Host.LastConfiguration is { AllMembers.Count: > 0 }
                && random.Chance(0.2))
            {
                member.Host.Retire();
            }
        }
    }
}
