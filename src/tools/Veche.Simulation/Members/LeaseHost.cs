using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Replica;
using Veche.Simulation.Tracing;
using Veche.Store;
using Veche.Store.Leases;

namespace Veche.Simulation.Members;

/// <summary>An application with a <see cref="LeaseHost"/>, which shows its judges what that does.</summary>
internal interface ILeasingMember
{
    LeaseHost Leases { get; }

    KeyValueStore Store { get; }

    bool IsQuarantined { get; }

    StoreError? CheckKeep(Caller? caller, long lease);

    void Expires(long lease);

    /// <summary>As the leader, it answers a keep-alive; with 0 for a lease that is gone.</summary>
    void Promises(long lease, long ttlSeconds);
}

/// <summary>Carries out by events what one process's <see cref="LeaseUpkeep"/>, <see cref="LeaderCall"/>s and <see cref="LeaseRenewal"/>s decide.</summary>
internal sealed class LeaseHost(MemberHost host, Lessor lessor)
{
    private static readonly LeaseRenewalStep.Answer NoAnswer = new(TtlSeconds: null);

    private readonly LeaseUpkeep _upkeep = new(lessor);

    public Lessor Lessor => lessor;

    /// <summary>The leases that it has renewed since it began to lead.</summary>
    public HashSet<long> Renewed { get; } = [];

    private ILeasingMember Member => (ILeasingMember)host.Application;

    private SimulatedWorld World => host.Cluster.World;

    public void Stepped(ReplicaOutput output)
    {
        if (host.Leads && output.Writes.Count > 0)
        {
            output.Writes.ForEach(lessor.Appended);
        }

        if (output.LeadershipChanged && host.Leads)
        {
            Renewed.Clear();
            lessor.Promote(host.LocalNow, host.Plan.ElectionTimeoutMs * 1_000_000L, host.Core.Term);
        }
        else if (output.LeadershipChanged)
        {
            lessor.Demote();
        }
    }

    public void ScheduleSweep() => host.After(_upkeep.IntervalMs * 1_000_000L, Sweep, EventKind.Sweep);

    /// <summary>Calls back with an answer or a refusal. The answer has no time to live if no leader gave one before the deadline.</summary>
    public void KeepAlive(long lease, Caller? caller, Action<LeaseRenewalStep> ended)
    {
        var call = new LeaderCall(host.LocalNow + host.RequestTimeoutNs);
        int openAttempt = 0;
        bool isOver = false;
        Poll();

        void Poll()
        {
            if (!isOver)
            {
                Next();
                host.After(LeaderCall.PollIntervalMs * 1_000_000L, Poll);
            }
        }

        void Next()
        {
            switch (call.Next(host.LocalNow, host.Core.Leader, host.Core.Term))
            {
                case LeaderCallStep.Ask:
                    int attempt = ++openAttempt;
                    Ask(lease, caller, step => Hear(attempt, step));
                    host.After(host.RequestTimeoutNs, () => Hear(attempt, NoAnswer));
                    break;
                case LeaderCallStep.GiveUp:
                    isOver = true;
                    ended(NoAnswer);
                    break;
            }
        }

        void Hear(int attempt, LeaseRenewalStep step)
        {
            if (isOver || attempt != openAttempt)
            {
                return;
            }

            isOver = step != NoAnswer;
            if (isOver)
            {
                ended(step);
                return;
            }

            openAttempt++;
            call.Failed();
            Next();
        }
    }

    private void Sweep()
    {
        foreach (Command command in _upkeep.Sweep(host.LocalNow, isStateTrusted: !Member.IsQuarantined))
        {
            if (command.LeaseRevoke is { } revocation)
            {
                Member.Expires(revocation.ID);
            }

            World.Count("leases recorded", command.LeaseCheckpoint is null ? 0 : 1);
            Propose(command, done: null);
        }

        ScheduleSweep();
    }

    private void Ask(long lease, Caller? caller, Action<LeaseRenewalStep> heard)
    {
        int process = host.Incarnation;
        if (host.Cluster.Find(host.Core.Leader) is { } leader)
        {
            Send(host, leader, leader.Incarnation, "keep-alive", () => ((ILeasingMember)leader.Application).Leases.Renew(lease, caller, step =>
                Send(leader, host, process, "reply to a keep-alive", () => heard(step))));
        }
    }

    private void Send(MemberHost from, MemberHost to, int process, string what, Action arrives)
    {
        long? arrivalNs = from == to ? World.NowNs : World.Delivery.Arrival(from, to);
        (from == to ? null : World.Trace)?.Message(from.Number, to.Number, World.NowNs, arrivalNs, (TraceMessage.Lease, what));
        if (arrivalNs is not null)
        {
            World.Queue.Add(arrivalNs.Value, EventKind.Call, to.Number, process, 0, arrives);
        }
    }

    private void Renew(long lease, Caller? caller, Action<LeaseRenewalStep> ended)
    {
        var renewal = new LeaseRenewal(lessor, Member.Store, lease, () => Member.CheckKeep(caller, lease)) { ShortestPeerTimeoutMs = host.ShortestPeerTimeoutMs };
        Next();

        void Next() => CarryOut(Member.IsQuarantined ? NoAnswer : renewal.Next(host.LocalNow, host.Leads ? host.Core.Term : null));

        void CarryOut(LeaseRenewalStep step)
        {
            if (renewal.IsRenewed)
            {
                Renewed.Add(lease);
            }

            switch (step)
            {
                case LeaseRenewalStep.Confirm confirm:
                    host.Confirm(Next, confirm.MaxEntriesBehind, timedOut: () => CarryOut(NoAnswer));
                    return;
                case LeaseRenewalStep.Promise:
                    Next();
                    return;
                case LeaseRenewalStep.Record record:
                    World.Count("leases recorded before a promise");
                    Propose(LeaseUpkeep.CommandOf(record.Checkpoint), result => CarryOut(renewal.Recorded(result is LeaseCheckpoint, host.LocalNow)));
                    return;
                case LeaseRenewalStep.Answer { TtlSeconds: { } ttlSeconds }:
                    Member.Promises(lease, ttlSeconds);
                    break;
            }

            renewal.Close();
            ended(step);
        }
    }

    private void Propose(Command command, Action<object?>? done) => host.Propose(command.ToByteArray(), result =>
    {
        _upkeep.Ended(command, isRefused: result is RefusedSubmission);
        done?.Invoke(result);
    });
}
