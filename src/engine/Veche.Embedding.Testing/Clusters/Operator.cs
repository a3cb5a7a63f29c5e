using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Members;
using static Veche.Simulation.Faults.FaultKind;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>Times the faults by the commands, changes the membership, and deploys the new code.</summary>
internal sealed class Operator(UserScenario world)
{
    /// <summary>Those that have left count too.</summary>
    public const int MaxMachines = 40;

    private const int MinVoters = 3;
    private const int MaxVoters = 5;

    private bool _isDeploying;
    private bool _isChangingMembers;

    public bool IsDone => !_isDeploying && !_isChangingMembers;

    /// <summary>Called with each new command. A fault begins a moment later, while that command is in flight.</summary>
    public void MaybeInject()
    {
        if (world.Random.Chance(world.Plan.FaultChance))
        {
            world.Later(world.DrawNs(0, 8), Inject);
        }
    }

    public void Deploy()
    {
        _isDeploying = true;
        world.Cluster.Faults.Deploy(maxPauseNs: 50_000_000, Activate);
    }

    /// <summary>The leader tries until the activation is committed, which may happen twice.</summary>
    private void Activate()
    {
        if (world.Execution.Log.Any(static item => item.ActivatesUpgrade) || world.Execution.ActivationOfUpgrade() is not { } activation)
        {
            _isDeploying = false;
            return;
        }

        TypedStateMachine CodeAt(MemberHost host) => (TypedStateMachine)world.Execution.MachineOf(host.Number);
        if (world.Cluster.Leader is { } leader && CodeAt(leader).AwaitsActivation)
        {
            leader.TryActivate(new ActivationDriver(CodeAt(leader), leader.LocalNow), CodeAt);
        }
        else
        {
            // The new code adds nothing. The checks still need the entry from which states are the new class's.
            world.Cluster.Leader?.Propose(activation, static _ => { });
        }

        world.Later(world.DrawNs(50, 100), Activate);
    }

    private void Inject()
    {
        if (world.Random.Chance(0.8))
        {
            world.Cluster.Faults.Inject(world.Random.Pick([TotalPowerLoss, PowerLoss, PowerLoss, Kill, Kill, Partition, Partition, Partition]));
        }
        else if (world.Running is [_, ..] running)
        {
            ChangeMembers(world.Random.Chance(0.4) && world.Cluster.Leader is { } leader ? leader : world.Random.Pick(running));
        }
    }

    /// <summary>Adds a member, removes one, or both.</summary>
    private void ChangeMembers(MemberHost victim)
    {
        if (_isChangingMembers || world.Hosts.Count == MaxMachines)
        {
            return;
        }

        _isChangingMembers = true;
        int voters = world.Hosts.Count(static host => host.State != MemberState.Retired);
        bool replaces = world.Random.Chance(0.5);
        bool grows = voters == MinVoters || (voters < MaxVoters && world.Random.Chance(0.5));
        MemberId joining = replaces || grows ? world.AddMember(Configuration.Empty).Id : MemberId.None;
        Drive(new MembershipGoal(joining, $"m{joining.Value}:1", replaces || !grows ? victim.Id : MemberId.None));
    }

    /// <summary>By the engine's own planner and checks. Each step is asked for until a leader has committed it.</summary>
    private void Drive(MembershipGoal goal)
    {
        if (world.Cluster.Leader is { Core: { Configuration.IsJoint: false } core } leader && core.ConfigurationIndex <= core.CommitIndex)
        {
            MembershipStep step = goal.Next(core.Configuration, leader.Id, mayHaveBegun: true);
            if (step.Change is { } change)
            {
                world.Note(leader.Number, $"is asked: {step.Action} m{change.Operations[0].Member.Value}");
                leader.Step(new ReplicaInput.Reconfigure(world.NextNumber(), change) { Checks = new MembershipChecks([], []) });
            }
            else if (step.Action == MembershipAction.TransferLeadership)
            {
                leader.Step(new ReplicaInput.Transfer(world.NextNumber(), MemberId.None));
            }
            else if (step.Action == MembershipAction.Done && core.ConfigurationIndex >= LastCommittedConfiguration)
            {
                world.Cluster.Find(goal.Remove)?.Retire();
                world.Count("membership changes");
                _isChangingMembers = false;
                return;
            }
        }

        world.Later(world.DrawNs(10, 40), () => Drive(goal));
    }

    private long LastCommittedConfiguration => world.Execution.Log.LastOrDefault(static item => item.Kind == EntryKind.Configuration)?.Position.Index ?? 0;
}
