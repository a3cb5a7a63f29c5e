using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>Kills members, partitions the network and changes the membership. Every fault ends by itself.</summary>
internal sealed class FaultInjector(Cluster cluster)
{
    private const int MinVoters = 3;
    private const int MaxVoters = 5;

    private int _active;
    private bool _isChangingMembers;

    public int Crashes { get; private set; }

    public int Partitions { get; private set; }

    public int MembershipChanges { get; private set; }

    public bool AreOver => _active == 0 && !_isChangingMembers;

    /// <summary>Called with each new command. A fault begins a moment later, while that command is in flight.</summary>
    public void MaybeInject()
    {
        if (cluster.Chance(cluster.Plan.FaultChance))
        {
            Hold(cluster.In(0, 8), Inject);
        }
    }

    /// <summary>Restarts the members on the new code one at a time, also those that join meanwhile. Other faults go on.</summary>
    public void Deploy()
    {
        if (Active.Where(static member => !member.IsUpgraded).ToArray() is not [_, ..] old)
        {
            cluster.IsDeployed = true;
            Activate();
            return;
        }

        Member member = cluster.Pick(old);
        cluster.Trace.Note(cluster.NowNs, member.Number, "gets the new code");
        member.IsUpgraded = true;
        member.Kill();
        Hold(cluster.In(5, 50), () =>
        {
            member.Start();
            Hold(cluster.In(5, 50), Deploy);
        });
    }

    /// <summary>As the leader does when all members have the new code. It is proposed until it is committed, and may be committed twice.</summary>
    private void Activate()
    {
        if (cluster.Execution.Log.Any(static item => item.ActivatesUpgrade) || cluster.Execution.ActivationOfUpgrade() is not { } activation)
        {
            return;
        }

        cluster.Leader?.Submit(cluster.NextNumber(), cluster.In(ClusterPlan.RequestTimeoutMs, ClusterPlan.RequestTimeoutMs), activation);
        Hold(cluster.In(50, 100), Activate);
    }

    private void Inject()
    {
        if (cluster.Running is not [_, ..] running)
        {
            return;
        }

        Member victim = cluster.Chance(0.4) && cluster.Leader is { } leader ? leader : cluster.Pick(running);
        switch (cluster.Random.Next(10))
        {
            case 0:
                Array.ForEach(running, Kill);
                break;
            case < 5:
                Kill(victim);
                break;
            case < 8:
                Partition(cluster.Chance(0.3) ? [victim, cluster.Pick(running)] : [victim]);
                break;
            default:
                ChangeMembers(victim);
                break;
        }
    }

    private void Kill(Member member)
    {
        Crashes++;
        member.Kill();
        Hold(cluster.In(10, 400), member.Start);
    }

    private void Partition(Member[] members)
    {
        Partitions++;
        int[] side = [.. members.Select(static member => member.Number).Distinct()];
        long untilNs = cluster.In(50, 500);
        cluster.Network.Partition(side, untilNs);
        cluster.Trace.Partition(cluster.NowNs, untilNs, side, [.. Active.Select(static member => member.Number).Except(side)]);
    }

    private IEnumerable<Member> Active => cluster.Members.Where(static member => !member.IsRetired);

    /// <summary>Adds a member, removes one, or both.</summary>
    private void ChangeMembers(Member victim)
    {
        if (_isChangingMembers)
        {
            return;
        }

        _isChangingMembers = true;
        int voters = Active.Count();
        bool replaces = cluster.Chance(0.5);
        bool grows = voters == MinVoters || (voters < MaxVoters && cluster.Chance(0.5));
        Drive(replaces || grows ? cluster.AddMember(Configuration.Empty) : null, replaces || !grows ? victim : null);
    }

    /// <summary>As an operator would: learner first, then voter, then the removal. Each step is asked for until a leader has committed it.</summary>
    private void Drive(Member? joining, Member? leaving)
    {
        if (cluster.Leader is { Replica.Core: { Configuration.IsJoint: false } core } leader && core.ConfigurationIndex <= core.CommitIndex)
        {
            ConfigurationChange? next = NextChange(core.Configuration, joining, leaving);
            if (next is null && core.ConfigurationIndex >= LastCommittedConfiguration)
            {
                leaving?.Retire();
                _isChangingMembers = false;
                MembershipChanges++;
                return;
            }

            if (next is not null && (next.Operations[0].Operation != ConfigurationOperation.Promote || joining!.Replica?.Applied.Index > 0))
            {
                cluster.Trace.Note(cluster.NowNs, leader.Number, $"is asked: {next.Operations[0].Operation} m{next.Operations[0].Member.Value}");
                leader.Step(new ReplicaInput.Reconfigure(cluster.NextNumber(), next));
            }
        }

        cluster.At(cluster.In(10, 40), () => Drive(joining, leaving));
    }

    private long LastCommittedConfiguration => cluster.Execution.Log.LastOrDefault(static item => item.Kind == EntryKind.Configuration)?.Position.Index ?? 0;

    private static ConfigurationChange? NextChange(Configuration current, Member? joining, Member? leaving)
    {
        if (joining is not null && !current.IsVoter(joining.Id))
        {
            return ConfigurationChange.Of(current.IsLearner(joining.Id) ? ConfigurationOperation.Promote : ConfigurationOperation.AddLearner, joining.Id);
        }

        return leaving is not null && current.Contains(leaving.Id) ? ConfigurationChange.Of(ConfigurationOperation.Remove, leaving.Id) : null;
    }

    /// <summary>Schedules something that the cluster's run has to wait for.</summary>
    private void Hold(long timeNs, Action action)
    {
        _active++;
        cluster.At(timeNs, () =>
        {
            _active--;
            action();
        });
    }
}
