using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Auth;
using Veche.Store.Leases;
using Veche.Store.Tests.Auth;

namespace Veche.Store.Tests.Leases;

/// <summary>What must have happened before the holder of a lease is told that it lives on, or is gone.</summary>
public sealed class LeaseRenewalTests : IDisposable
{
    private const long Second = 1_000_000_000;
    private const long Lease = 1;
    private const long Term = 3;
    private static readonly Caller Member = new() { IsMember = true };
    private readonly StoreHarness _store = StoreHarness.InMemory();
    private readonly Lessor _lessor = new();

    public LeaseRenewalTests()
    {
        _store.Term = Term;
        _store.Store.LeaseObserver = _lessor;
        _lessor.Promote(0, 0, Term);
        _lessor.AppliedThrough(Term);
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_holder_is_told_when_a_quorum_has_confirmed_the_leader_after_the_renewal()
    {
        Grant();
        LeaseRenewal renewal = Renewal();
        Assert.IsType<LeaseRenewalStep.Confirm>(Next(renewal));
        Assert.True(renewal.IsRenewed);
        Assert.IsType<LeaseRenewalStep.Promise>(Next(renewal));
        Assert.Equal(new LeaseRenewalStep.Answer(10), Next(renewal));
    }

    [Fact]
    public void A_lease_that_the_leader_does_not_know_yet_is_looked_for_again_behind_everything_committed()
    {
        LeaseRenewal renewal = Renewal();
        Assert.IsType<LeaseRenewalStep.Confirm>(Next(renewal));
        Assert.False(renewal.IsRenewed);
        Grant();
        Assert.IsType<LeaseRenewalStep.Confirm>(Next(renewal));
        Assert.True(renewal.IsRenewed);
    }

    [Fact]
    public void A_lease_is_gone_once_it_is_revoked_and_not_when_its_time_is_up()
    {
        Grant();
        LeaseRenewal early = Renewal();
        Assert.IsType<LeaseRenewalStep.Confirm>(Next(early, 10 * Second));
        Assert.Equal(new LeaseRenewalStep.Answer(null), Next(early, 10 * Second));

        LeaseRenewal late = Renewal();
        Assert.IsType<LeaseRenewalStep.Confirm>(Next(late, 10 * Second));
        Apply(new Command { LeaseRevoke = new() { ID = Lease }, ExpiredInTerm = Term });
        Assert.Equal(new LeaseRenewalStep.Answer(0), Next(late, 10 * Second));
    }

    [Theory]
    [InlineData(true, 10L)]
    [InlineData(false, null)]
    public void The_whole_time_is_recorded_before_the_holder_is_told(bool counts, long? answer)
    {
        Grant();
        Apply(new Command { LeaseCheckpoint = _lessor.TakeCheckpoint(6 * Second)! });
        LeaseRenewal renewal = Renewal();
        Next(renewal, 6 * Second);
        Next(renewal, 6 * Second);
        LeaseCheckpoint checkpoint = Assert.IsType<LeaseRenewalStep.Record>(Next(renewal, 6 * Second)).Checkpoint;
        Assert.Equal(10, Assert.Single(checkpoint.Leases).RemainingSeconds);
        Assert.Equal(new LeaseRenewalStep.Answer(answer), renewal.Recorded(counts));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(Term + 1)]
    public void Whoever_does_not_lead_the_same_term_to_the_end_says_nothing(long? leads)
    {
        Grant();
        LeaseRenewal renewal = Renewal();
        Next(renewal);
        Next(renewal);
        Assert.Equal(new LeaseRenewalStep.Answer(null), renewal.Next(0, leads));
        Assert.Equal(new LeaseRenewalStep.Answer(null), Renewal().Next(0, null));
    }

    [Fact]
    public void With_users_the_caller_is_judged_by_everything_committed_before_the_lease_lives_on()
    {
        Grant();
        TurnAuthenticationOn();
        LeaseRenewal renewal = Renewal(AuthErrors.PermissionDenied);
        Assert.IsType<LeaseRenewalStep.Confirm>(Next(renewal));
        Assert.Equal(new LeaseRenewalStep.Refuse(AuthErrors.PermissionDenied), Next(renewal));
        Assert.False(renewal.IsRenewed);
    }

    [Fact]
    public void Users_that_arrive_during_a_keep_alive_count_before_its_answer()
    {
        Grant();
        LeaseRenewal renewal = Renewal(AuthErrors.PermissionDenied);
        Assert.IsType<LeaseRenewalStep.Confirm>(Next(renewal));
        TurnAuthenticationOn();
        Assert.Equal(new LeaseRenewalStep.Refuse(AuthErrors.PermissionDenied), Next(renewal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_keep_alive_that_waits_holds_off_the_expiry_and_its_answer_counts_from_then(bool hasUsers)
    {
        Grant();
        if (hasUsers)
        {
            TurnAuthenticationOn();
        }

        Append(new Command { Auth = AuthCommands.AddUser("ann") });
        LeaseRenewal renewal = Renewal();
        Next(renewal);
        Assert.Null(_lessor.TakeCheckpoint(7 * Second));
        Assert.Empty(Expired(30 * Second));
        Assert.Equal(10, Finish(renewal, 35 * Second));
        Assert.Empty(Expired((45 * Second) - 1));
        Assert.Equal([Lease], Expired(45 * Second));
    }

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 60)]
    public void A_keep_alive_that_is_dropped_lets_the_lease_end(bool isClosed, long endsAt)
    {
        Grant();
        LeaseRenewal renewal = Renewal();
        Next(renewal);
        if (isClosed)
        {
            renewal.Close();
        }

        Assert.Equal([Lease], Expired(endsAt * Second));
    }

    [Theory]
    [InlineData(1000, 10L)]
    [InlineData(1001, 9L)]
    [InlineData(3500, 7L)]
    [InlineData(10_500, null)]
    public void A_slow_quorum_shortens_the_promise_to_what_a_successor_would_count(long waitMs, long? ttl)
    {
        _lessor.Promote(0, Second, Term);
        Grant();
        LeaseRenewal renewal = Renewal();
        Next(renewal);
        Assert.Equal(ttl, Finish(renewal, waitMs * 1_000_000));
    }

    [Fact]
    public void The_promise_holds_under_a_successor_with_a_shorter_election_timeout()
    {
        _lessor.Promote(0, 5 * Second, Term);
        Grant();
        var renewal = new LeaseRenewal(_lessor, _store.Store, Lease, judge: null) { ShortestPeerTimeoutMs = 1000 };
        Next(renewal);
        Assert.Equal(7, Finish(renewal, 4 * Second));
    }

    [Fact]
    public void A_sweep_bounds_its_revocations_and_makes_none_from_an_untrusted_state()
    {
        Enumerable.Range(1, 500).ToList().ForEach(id => Apply(new Command { LeaseGrant = new() { ID = id, TTL = 10 } }));
        var upkeep = new LeaseUpkeep(_lessor);
        List<Command> Revocations() => upkeep.Sweep(20 * Second, isStateTrusted: true).FindAll(static command => command.LeaseRevoke is not null);
        Assert.Empty(upkeep.Sweep(0, isStateTrusted: true));
        Assert.Empty(upkeep.Sweep(20 * Second, isStateTrusted: false));
        List<Command> first = Revocations();
        Assert.Equal([200, 200, 0], [first.Count, Revocations().Count, Revocations().Count]);
        upkeep.Ended(first[0], isRefused: false);
        Assert.Single(Revocations());
    }

    [Fact]
    public void A_renewal_does_not_take_back_the_extension_of_a_new_leader()
    {
        Grant();
        _lessor.Promote(0, Second, Term);
        Assert.Equal(10, Finish(Renewal(), 0));
        Assert.Empty(Expired((11 * Second) - 1));
    }

    [Fact]
    public void A_keep_alive_waits_for_no_entry_that_cannot_change_its_answer()
    {
        Grant();
        Append(new Command { Put = new() { Value = ByteString.CopyFrom(new byte[100_000]) }, Caller = Member });
        Append(new Command { LeaseRevoke = new() { ID = Lease + 1 } });
        Append(new Command { Auth = new() { IssueToken = new() } });
        Assert.Equal(LeaseRenewalStep.Confirm.Leadership, Next(Renewal()));

        Append(new Command { Auth = AuthCommands.Enable() });
        Assert.Equal(LeaseRenewalStep.Confirm.Instance, Next(Renewal()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lease_whose_revocation_is_in_the_log_is_not_promised(bool isAppendedBeforeTheGrantIsApplied)
    {
        var revocation = new Command { LeaseRevoke = new() { ID = Lease } };
        Action[] steps = [Grant, () => Append(revocation)];
        steps[isAppendedBeforeTheGrantIsApplied ? 1 : 0]();
        steps[isAppendedBeforeTheGrantIsApplied ? 0 : 1]();
        LeaseRenewal renewal = Renewal();
        Assert.Equal(LeaseRenewalStep.Confirm.Instance, Next(renewal));
        Apply(revocation);
        Assert.Equal(0, Finish(renewal, 0));
    }

    /// <summary>All remaining waits end at this time.</summary>
    private static long? Finish(LeaseRenewal renewal, long nowNs) =>
        Next(renewal, nowNs) is LeaseRenewalStep.Answer answer ? answer.TtlSeconds : Finish(renewal, nowNs);

    private List<long> Expired(long nowNs)
    {
        List<long> expired = [];
        _lessor.TakeExpired(nowNs, int.MaxValue, expired);
        return expired;
    }

    /// <summary>Far beyond what is applied.</summary>
    private void Append(Command command) => _lessor.Appended(new LogWrite
    {
        WriteId = 1,
        Entries = [new Entry(1000, Term, EntryKind.Command, CommandHeader.Wrap(new MemberId(1), 1, command.ToByteArray()))],
    });

    private LeaseRenewal Renewal(StoreError? verdict = null) => new(_lessor, _store.Store, Lease, () => _store.Store.Auth.IsEnabled ? verdict : null);

    private static LeaseRenewalStep Next(LeaseRenewal renewal, long nowNs = 0) => renewal.Next(nowNs, Term);

    /// <summary>At the beginning of time, for ten seconds.</summary>
    private void Grant()
    {
        Apply(new Command { LeaseGrant = new() { ID = Lease, TTL = 10 } });
        _lessor.TakeExpired(0, 0, []);
    }

    private void TurnAuthenticationOn()
    {
        foreach (AuthCommand command in (AuthCommand[])[AuthCommands.AddUser("root"), AuthCommands.GrantRole("root", "root"), AuthCommands.Enable()])
        {
            Apply(new Command { Auth = command });
        }
    }

    private void Apply(Command command)
    {
        command.Caller = Member;
        Assert.IsNotType<StoreError>(_store.Do(command));
    }
}
