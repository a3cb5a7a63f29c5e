using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Clients;
using Veche.Simulation.Members;
using Veche.Store.Leases;

namespace Veche.Simulation.Gray;

/// <summary>Carries out what one process's <see cref="Lessor"/> and <see cref="LeaseRenewal"/> decide, at the intervals of the server.</summary>
internal sealed class SimulatedLeaseKeeper
{
    private const long SweepNs = 200_000_000;
    private const long PollNs = 50_000_000;

    private static readonly Caller Cluster = new() { IsMember = true };

    private readonly GrayScenario _world;
    private readonly GrayMember _member;
    private readonly Lessor _lessor = new();

    public SimulatedLeaseKeeper(GrayScenario world, GrayMember member)
    {
        _world = world;
        _member = member;
        member.Store.LeaseObserver = _lessor;
    }

    private MemberHost Host => _member.Host;

    public void Stepped(ReplicaOutput output)
    {
        if (Host.Leads)
        {
            output.Writes.ForEach(_lessor.Appended);
        }

        if (output.LeadershipChanged && Host.Leads)
        {
            _world.Count("terms led");
            _lessor.Promote(Host.LocalNow, Host.Plan.ElectionTimeoutMs * 1_000_000L, Host.Core.Term);
        }
        else if (output.LeadershipChanged)
        {
            _lessor.Demote();
        }
    }

    public void Sweep()
    {
        List<long> expired = [];
        long term = _lessor.TakeExpired(Host.LocalNow, int.MaxValue, expired);
        foreach (long lease in expired)
        {
            var expiry = new Command { LeaseRevoke = new() { ID = lease }, ExpiredInTerm = (ulong)term, Caller = Cluster };
            Host.Propose(expiry.ToByteArray(), _ => _world.Count("leases expired"));
        }

        if (_lessor.TakeCheckpoint(Host.LocalNow) is { } checkpoint)
        {
            Record(checkpoint, _ => _world.Count("leases recorded"));
        }

        Host.After(SweepNs, Sweep);
    }

    /// <summary>Asks the leader, and asks again after a refusal or when there is a new one.</summary>
    public void KeepAlive(long lease, Action<long> answered)
    {
        long deadlineNs = Host.LocalNow + Host.RequestTimeoutNs;
        long askedInTerm = 0;
        bool isAnswered = false;
        Poll();

        void Poll()
        {
            if (isAnswered || Host.LocalNow > deadlineNs)
            {
                return;
            }

            if (askedInTerm != Host.Core.Term && !Host.Core.Leader.IsNone)
            {
                askedInTerm = Host.Core.Term;
                Ask(Host.Core.Leader, lease, Hear);
            }

            Host.After(PollNs, Poll);
        }

        void Hear(long? ttlSeconds)
        {
            askedInTerm = 0;
            if (ttlSeconds is not null && !isAnswered)
            {
                isAnswered = true;
                answered(ttlSeconds.Value);
            }
        }
    }

    private void Ask(MemberId leaderId, long lease, Action<long?> answered)
    {
        GrayMember leader = _world.Members.Single(member => member.Id == leaderId);
        Caller? caller = Identity.Root.RecognisedBy(_member.Store.Auth);
        Send(Host, leader.Host, () => leader.Keeper.Renew(lease, caller, ttlSeconds => Send(leader.Host, Host, () => answered(ttlSeconds))));
    }

    private void Send(MemberHost from, MemberHost to, Action arrives)
    {
        if ((from == to ? _world.NowNs : _world.Delivery.Arrival(from, to)) is { } arrivalNs)
        {
            to.After(arrivalNs - _world.NowNs, arrives);
        }
    }

    private void Renew(long lease, Caller? caller, Action<long?> answered)
    {
        var renewal = new LeaseRenewal(_lessor, _member.Store, lease, () => _member.Store.CheckKeep(caller, lease));
        Next();

        void Next() => CarryOut(renewal.Next(Host.LocalNow, Host.Leads ? Host.Core.Term : null));

        void CarryOut(LeaseRenewalStep step)
        {
            switch (step)
            {
                case LeaseRenewalStep.Confirm confirm:
                    _member.Read(Next, maxEntriesBehind: confirm.MaxEntriesBehind);
                    break;
                case LeaseRenewalStep.Promise:
                    Next();
                    break;
                case LeaseRenewalStep.Record record:
                    Record(record.Checkpoint, counts => CarryOut(renewal.Recorded(counts, Host.LocalNow)));
                    break;
                case LeaseRenewalStep.Answer answer:
                    _world.Leases.Promised(lease, answer.TtlSeconds ?? 0);
                    answered(answer.TtlSeconds);
                    break;
                default:
                    throw _world.Violated("a lease was not kept alive, without reason", $"lease {lease}: {step}");
            }
        }
    }

    private void Record(LeaseCheckpoint checkpoint, Action<bool> done) =>
        Host.Propose(new Command { LeaseCheckpoint = checkpoint, Caller = Cluster }.ToByteArray(), result =>
        {
            if (result is RefusedSubmission)
            {
                _lessor.Withdraw(checkpoint);
            }

            done(result is LeaseCheckpoint);
        });
}
