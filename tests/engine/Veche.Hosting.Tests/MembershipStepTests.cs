using System.Net;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>What a membership change tells its caller. "Refused" promises that nothing has changed.</summary>
public sealed class MembershipStepTests : IAsyncDisposable
{
    private readonly HostParts _parts = new();
    private readonly ScriptedHost _host = new();
    private readonly ListeningPeer _newcomer = new(Four);
    private readonly MemberProbes _probes;
    private readonly PeerCall _handler;

    public MembershipStepTests()
    {
        _probes = new MemberProbes(_host, _parts.Options, _parts.Roster, _parts.Dialer);
        _handler = new MembershipCallHandler(_host, _probes, _parts.Links, _parts.Roster, _parts.Life, static () => [9]).Call;
    }

    private MembershipGoal Adding => new(Four, PeerAddresses.Format(_newcomer.Address)!, MemberId.None);

    public async ValueTask DisposeAsync()
    {
        await _newcomer.DisposeAsync();
        await _parts.DisposeAsync();
    }

    [Fact]
    public async Task A_change_goes_on_while_it_makes_progress_and_is_refused_only_if_no_step_can_have_changed_anything()
    {
        var random = new Random(1);
        StepStatus[] statuses = [.. Enum.GetValues<StepStatus>(), StepStatus.Blocked, StepStatus.Blocked, StepStatus.Progress];
        var goal = new MembershipGoal(Four, "somewhere:1", Three);
        _host.Status = _host.Status with { Leader = Two };
        for (int run = 0; run < 60; run++)
        {
            bool hasBegun = run % 6 == 0;
            int stalledMs = 0;
            StepStatus? last = null;
            _host.Answer = (to, request) =>
            {
                Assert.Equal((Two, null, (goal, hasBegun)), (to, last, MembershipCalls.ReadStepRequest(request)!.Value));
                StepStatus status = statuses[random.Next(statuses.Length)];
                int tookMs = random.Next(4) * _parts.Options.RequestTimeoutMs / 2;
                _parts.Time.Advance(TimeSpan.FromMilliseconds(tookMs));
                stalledMs = status == StepStatus.Progress ? 0 : stalledMs + tookMs;
                hasBegun |= status is StepStatus.Progress or StepStatus.Unknown;
                last = status is StepStatus.Done or StepStatus.Refused or StepStatus.WrongMember || stalledMs > _parts.Options.RequestTimeoutMs ? status : null;
                return (status, random.Next(3)) switch
                {
                    (StepStatus.Blocked, 0) => [.. "the application of an earlier version answers"u8],
                    (StepStatus.Blocked, 1) => MembershipCalls.ViewRequest,
                    (StepStatus.Unknown, 0) => throw new RefusedException(RefusalReason.TimedOut, "late"),
                    (StepStatus.Unknown, 1) => throw new OperationCanceledException(),
                    _ => MembershipCalls.Write(new StepResult(status, "why")),
                };
            };
            string outcome = await ReachAsync(goal, hasBegun);
            Assert.NotNull(last);
            string refusal = last == StepStatus.Refused ? "ConfigurationInvalid" : "Unreachable";
            Assert.Equal(last == StepStatus.Done ? "done" : hasBegun ? "unknown" : refusal, outcome);
        }

        Assert.NotEqual(0, _parts.TimesLogged("membership change: why"));
    }

    [Theory]
    [InlineData("expelled", 1, true, "done")]
    [InlineData("expelled", 1, false, "Stopping")]
    [InlineData("expelled", 2, true, "unknown")]
    [InlineData("failed", 1, true, "unknown")]
    [InlineData("stopped", 1, false, "Stopping")]
    public async Task A_member_that_ends_gives_up_unless_its_end_was_the_goal(string end, ulong removed, bool hasBegun, string expected)
    {
        if (end == "stopped")
        {
            await _parts.Life.TryStopAsync();
        }
        else
        {
            _parts.Life.Fail(end == "expelled" ? new MemberExpelledException(PeerVerdict.Removed, end) : new IOException());
        }

        Assert.Equal(expected, await ReachAsync(MembershipGoal.Without(new MemberId(removed)), hasBegun));
        Assert.Equal(RefusalReason.Stopping, await RefusalOfAsync(() => StepAsync(Adding)));
    }

    [Fact]
    public async Task A_callers_cancellation_is_not_taken_for_a_silent_member()
    {
        var cancelled = new CancellationToken(canceled: true);
        _host.Answer = static (_, _) => throw new OperationCanceledException();
        Assert.Null(await _probes.ViewOfAsync(Two, default));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _probes.ViewOfAsync(Two, cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _probes.WhyNotAddAsync(Four, _newcomer.Address, cancelled));
    }

    [Fact]
    public async Task Without_a_leader_no_member_is_asked()
    {
        _host.Status = _host.Status with { Leader = MemberId.None };
        _host.Answer = static (_, _) => throw new InvalidOperationException();
        Task<string> outcome = ReachAsync(Adding, hasBegun: false);
        _parts.Time.Advance(Never);
        Assert.Equal("NoLeader", await outcome);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_learner_is_promoted_only_when_it_answers_and_the_leader_does_not_remove_itself(ulong removed)
    {
        MembershipGoal goal = Adding with { Remove = new MemberId(removed) };
        Assert.Equal((StepStatus.Progress, StepStatus.Blocked), (await StepAsync(goal), await StepAsync(goal)));
        _host.Answer = static (to, _) => to == Four ? MembershipCalls.Write(new MembershipView(5, 4, false)) : [];
        _host.ChangeFailure = new RefusedException(RefusalReason.ConfigurationInvalid, "it is catching up");
        Assert.Equal((StepStatus.Progress, true), (await StepAsync(goal), _host.Status.Configuration.IsLearner(Four)));
        _host.ChangeFailure = null;
        Assert.Equal(removed == 1 ? StepStatus.Progress : StepStatus.Done, await StepAsync(goal));
        Assert.Equal(removed == 1 ? StepStatus.Blocked : StepStatus.Done, await StepAsync(goal));
        Assert.Equal(removed == 3 ? [One, Two, Four] : Voters(4).Voters, _host.Status.Configuration.Voters);
        Assert.Equal(removed == 1 ? Two : One, _host.Status.Leader);
    }

    [Fact]
    public async Task Only_a_confirmed_leader_with_settled_members_takes_a_step()
    {
        var goal = MembershipGoal.Without(Three);
        MemberStatus settled = _host.Status;
        MemberStatus[] others =
        [
            settled with { Role = Role.Follower },
            settled with { IsConfigurationCommitted = false },
            settled with { Configuration = Configuration.Of([One, Two, Three], outgoingVoters: [One, Two]) },
        ];
        foreach (MemberStatus status in others)
        {
            _host.Status = status;
            Assert.Equal(StepStatus.Blocked, await StepAsync(goal));
        }

        _host.Status = settled;
        Assert.Equal(StepStatus.Blocked, await StepAsync(goal, new CancellationToken(canceled: true)));
        _host.BarrierFailure = new RefusedException(RefusalReason.NoLeader, "deposed");
        Assert.Equal((StepStatus.Blocked, settled), (await StepAsync(goal), _host.Status));
        (_host.BarrierFailure, _host.ChangeFailure) = (null, new OperationCanceledException());
        Assert.Equal(StepStatus.Unknown, await StepAsync(goal));
        _host.ChangeFailure = null;
        Assert.Equal((StepStatus.Done, Voters(2)), (await StepAsync(goal), _host.Status.Configuration));
    }

    [Fact]
    public async Task Only_a_blank_process_with_an_unused_id_is_added()
    {
        Assert.Equal(StepStatus.Refused, await StepAsync(Adding with { Address = "no port" }));
        Assert.Equal(StepStatus.WrongMember, await StepAsync(Adding with { Add = new MemberId(5) }));
        _newcomer.HasHistory = true;
        Assert.Equal(StepStatus.Refused, await StepAsync(Adding));
        _newcomer.HasHistory = false;
        RemoveFour();
        Assert.Equal((StepStatus.Refused, Voters(3)), (await StepAsync(Adding), _host.Status.Configuration));
    }

    [Theory]
    [InlineData(19, true)]
    [InlineData(20, false)]
    public async Task A_change_probes_each_new_member_and_each_learner_that_it_promotes(long applied, bool isLoading)
    {
        MemberId learner = new(5), mistaken = new(6);
        int asked = 0;
        _host.Answer = (_, _) =>
        {
            _parts.Time.Advance(TimeSpan.FromMilliseconds(_parts.Options.ElectionTimeoutMs / 2));
            return MembershipCalls.Write(new MembershipView(CommitIndex: 25, applied - 1 + asked++, ExcludesCaller: false));
        };
        (ConfigurationOperation, MemberId)[] operations =
        [
            (ConfigurationOperation.Remove, Three), (ConfigurationOperation.AddVoter, mistaken),
            (ConfigurationOperation.AddLearner, Four), (ConfigurationOperation.Promote, learner),
        ];
        var change = new ConfigurationChange(operations, default) { Addresses = new[] { Four, learner, mistaken }.ToDictionary(id => id, _ => Adding.Address) };
        MembershipChecks checks = await _probes.ChecksForAsync(change, default);
        Assert.Equal([Four], checks.Reachable);
        Assert.Equal(isLoading ? [learner] : [], checks.Loading);
        _newcomer.HasHistory = true;
        Assert.Equal(RefusalReason.ConfigurationInvalid, await RefusalOfAsync(() => _probes.ChecksForAsync(change, default)));
        _host.Status = _host.Status with { Configuration = Voters(4) };
        Assert.Empty((await _probes.ChecksForAsync(change, default)).Reachable);
    }

    [Theory]
    [InlineData(4, 3, true, true)]
    [InlineData(4, 3, false, false)]
    [InlineData(4, 4, true, false)]
    [InlineData(5, 3, true, false)]
    public async Task A_caller_is_told_that_it_was_removed_only_by_a_member_that_is_sure(ulong caller, int voters, bool isCommitted, bool isTold)
    {
        RemoveFour();
        _host.Status = _host.Status with { Configuration = Voters(voters), IsConfigurationCommitted = isCommitted };
        MembershipView view = MembershipCalls.ReadView(await _handler.Answer(new MemberId(caller), MembershipCalls.ViewRequest, default));
        Assert.Equal((20, 10, isTold, isTold ? 1 : 0), (view.CommitIndex, view.AppliedIndex, view.ExcludesCaller, view.History.Length));
        Assert.NotNull(_parts.Links.Find(new MemberId(caller)));
    }

    [Theory]
    [InlineData(8, true, true)]
    [InlineData(7, true, false)]
    [InlineData(8, false, false)]
    public void A_member_without_a_leader_believes_in_its_removal_when_another_is_further_ahead(long commitIndex, bool excludes, bool isBelieved)
    {
        List<MemberId> told = [];
        void Sweep(int everyMs) =>
            new RemovalWatch(_host, _parts.Options with { ElectionTimeoutMs = everyMs }, _probes, _parts.Life, refusal => told.Add(refusal.Member)).Sweep();
        _host.Answer = (_, _) => MembershipCalls.Write(new MembershipView(commitIndex, 1, excludes));
        Sweep(everyMs: 0);
        _host.Status = _host.Status with { MemberAtIndex = 7, Configuration = Configuration.Of([One, Two], learners: [Four]) };
        Sweep((int)Never.TotalMilliseconds);
        Assert.Empty(told);
        Sweep(everyMs: 0);
        _parts.Life.Fail(new IOException());
        Sweep(everyMs: 0);
        Assert.Equal(isBelieved ? [Two, Three, Four] : [], told.Order());
    }

    [Fact]
    public void A_change_stores_where_each_member_was_found_and_the_settings_still_come_first()
    {
        _parts.Roster.Follow(Configuration.Of([One, Two], learners: [Three]), isCommitted: true);
        ConfigurationChange change = _parts.Roster.Complete(
            ConfigurationChange.Of(ConfigurationOperation.AddLearner, Four) with { Addresses = new Dictionary<MemberId, string> { [Two] = "given:2" } },
            static member => member == One ? null : new DnsEndPoint("found", (int)member.Value));
        Assert.Equal(["given:2", "found:3", "found:4"], change.Addresses.OrderBy(static pair => pair.Key).Select(static pair => pair.Value));
        Assert.True(change.TryApply(Voters(3), out Configuration? next, out _));
        _parts.Roster.Follow(next, isCommitted: false);
        Assert.Equal(["member.invalid:3", "found:3"], _parts.Roster.AddressesOf(Three).Select(PeerAddresses.Format));
    }

    private void RemoveFour() => Array.ForEach([4, 3], voters => _parts.Roster.Follow(Voters(voters), isCommitted: true));

    private async Task<StepStatus> StepAsync(MembershipGoal goal, CancellationToken cancellationToken = default) =>
        MembershipCalls.ReadStepResult(await _handler.Answer(Two, MembershipCalls.StepRequest(goal, mayHaveBegun: true), cancellationToken)).Status;

    private async Task<string> ReachAsync(MembershipGoal goal, bool hasBegun) =>
        await Record.ExceptionAsync(() => new MembershipCoordinator(_host, _parts.Options, _parts.Log, _parts.Life).ReachAsync(goal, hasBegun, default)) switch
        {
            null => "done",
            OutcomeUnknownException => "unknown",
            RefusedException refused => $"{refused.Reason}",
            var other => throw other,
        };
}
