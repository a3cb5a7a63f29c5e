using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using static Veche.Replica.Tests.Autopilot.Processes;

namespace Veche.Replica.Tests.Autopilot;

/// <summary>The rounds of the member at a.</summary>
public sealed class AutopilotMemberTests
{
    private readonly MemoryDirectory _directory = new();
    private readonly List<string> _failures = [];
    private readonly AutopilotDriver _driver;

    public AutopilotMemberTests()
    {
        _driver = new AutopilotDriver(_directory, static () => new MemberId(9), (what, _) => _failures.Add(what));
        _driver.Open(static _ => new StoredMember(IdOf('a'), Cluster));
    }

    [Fact]
    public void A_member_reports_only_what_others_may_rely_on()
    {
        AutopilotReport Of(MemberView? view) => _driver.Report(Options with { Zone = "x" }, view, AtRest);
        Assert.Equal(
            (Member('a') with { State = _driver.State, Zone = "x", Summary = "s", AppliedIndex = 8 }).Write(),
            Of(View() with { Summary = "s", AppliedIndex = 8 }).Write());
        Assert.Equal((Spare('a') with { State = _driver.State, Zone = "x", IsLeaderless = true }).Write(), Of(null).Write());
        Assert.True(Of(View() with { Leader = MemberId.None }).IsLeaderless);
        Assert.True(Of(View() with { Expulsion = Expulsion.Removed }).IsLeaderless);
        Assert.Equal(-1, Of(View() with { IsSuspended = true }).AppliedIndex);
        Assert.Empty(Of(View() with { IsCommitted = false }).Members);
        Assert.Empty(Of(View() with { HasEntries = false }).Members);
    }

    [Fact]
    public void The_seeds_are_asked_when_something_is_amiss_and_by_the_leader_every_15_seconds()
    {
        const long DueNs = 15_000_000_005;
        bool Asks(MemberView view, string answering = "abc", long nowNs = DueNs - 1) => _driver.NeedsSeeds(Options, view, Answers(answering), nowNs);
        Round(View(), Answers("abc") with { Seeded = ["a"] }, nowNs: 5);
        Round(View(), Answers("abc"), nowNs: 6);
        Assert.False(Asks(View()));
        Assert.False(Asks(View("ab") with { Leader = IdOf('b') }, nowNs: DueNs));
        Assert.True(Asks(View(), nowNs: DueNs));
        Assert.True(Asks(View("ab")));
        Assert.True(Asks(View(), "ab"));
        Assert.True(Asks(View() with { Leader = MemberId.None }));
        Assert.True(Asks(View() with { Leader = IdOf('d') }));
        Assert.True(Asks(View() with { HasMetFork = true }));
        Round(View(), Answers("abc", Member('d', cluster: 5)));
        Assert.True(Asks(View()));
    }

    [Fact]
    public void A_member_stores_the_committed_members_that_it_is_one_of_and_the_first_such_index()
    {
        Round(View("bc") with { Leader = IdOf('b') }, Answers(""));
        Round(View() with { IsCommitted = false }, Answers(""));
        Round(View() with { HasEntries = false }, Answers(""));
        Assert.Empty(_directory.Changes);
        Round(View(), Answers("abc"));
        Round(View(), Answers("abc"));
        Assert.Single(_directory.Changes);
        Assert.Equal([IdOf('c')], Round(View("ab") with { CommitIndex = 12 }, Answers("ab")).Departed);
        Assert.Equal(Listed("ab"), _directory.Saved!.Members);
        Assert.Equal(10, _directory.Saved.MemberAt);
    }

    [Fact]
    public void A_state_that_cannot_be_saved_is_reported_and_saved_in_a_later_round()
    {
        foreach (Exception? failure in new Exception?[] { new IOException(), new UnauthorizedAccessException(), null })
        {
            _directory.SaveFailure = failure;
            Round(View(), Answers("abc"));
            Assert.Equal(failure is null, _driver.State.KnowsCluster);
        }

        Assert.Equal(["cannot save its state", "cannot save its state"], _failures);
    }

    [Fact]
    public void Only_spares_with_a_removed_id_are_told_to_draw_another()
    {
        Round(View() with { HasRemoved = static id => id != Spare('e').Id }, Answers("abcd", Spare('e'), Spare('f')) with { Seeded = ["a"] });
        Assert.Equal([Spare('f').Id], _driver.Report(Options, View(), AtRest).RemovedSpares);
    }

    [Theory]
    [InlineData("ab", true)]
    [InlineData("ac", false)]
    [InlineData("b", false)]
    public void A_pause_is_confirmed_once_the_leader_and_a_majority_have_stored_it(string stored, bool isConfirmed)
    {
        MemberView view = View() with { Leader = IdOf('b') };
        var survey = new Survey([.. "abc".Select(member => Switched(member, stored.Contains(member) ? 1 : 0))]);
        Assert.Equal(AutopilotActivity.Paused, Round(view, Answers("abc"), pauses: true).Status.Activity);
        Assert.Equal(isConfirmed, Round(view, survey, pauses: true).IsSwitchStored);
        Assert.False(Round(view, survey).IsSwitchStored);
        Assert.Equal(AtRest, Round(view, survey, pauses: false).Status);
        Assert.Equal(2, _directory.Saved!.Switches);
    }

    [Fact]
    public void A_member_takes_over_the_latest_pause_of_its_own_cluster()
    {
        Round(View(), Answers("a", Switched('b', 3), Spare('d') with { State = Switched('d', 6).State with { ClusterId = 5 } }));
        Assert.Equal(3, _driver.State.Switches);
    }

    [Fact]
    public void Only_other_members_are_dialed_at_a_new_address() => Assert.Equal(
        [new MemberAddress(IdOf('b'), "y")],
        Round(View(), Answers("c", Member('a') with { Address = "x" }, Member('b') with { Address = "y" }, Spare('d'))).Moved);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_is_gone_when_its_last_answer_of_any_kind_is_older_than_the_limit(bool hasAutopilot)
    {
        Round(View(), Answers("ab"));
        Round(View(), hasAutopilot ? Answers("abc") : Answers("ab") with { WithoutAutopilot = [IdOf('c')] }, nowNs: 5);
        AssertSays("c does not answer", Round(View(), Answers("ab"), nowNs: ReplaceAfterNs + 5));
        AssertSays("c is gone", Round(View(), Answers("ab"), nowNs: ReplaceAfterNs + 6));
    }

    [Fact]
    public void A_member_keeps_up_when_it_has_applied_what_was_committed_a_round_ago()
    {
        Round(View(), Answers("abc"));
        AssertSays("the cluster has the wanted size", Round(View() with { CommitIndex = 11 }, Answers("abc")));
        AssertSays("no healthy majority", Round(View() with { CommitIndex = 11 }, Answers("abc")));
    }

    [Fact]
    public void A_new_leader_knows_how_long_a_learner_has_stalled()
    {
        Survey survey = Answers("ab", Member('c') with { AppliedIndex = 0 });
        Round(View("ab", "c") with { Leader = IdOf('b') }, survey, nowNs: 5);
        AssertSays("the learner c is catching up", Round(View("ab", "c"), survey, nowNs: ReplaceAfterNs + 5));
        AssertSays("the learner c has applied nothing", Round(View("ab", "c"), survey, nowNs: ReplaceAfterNs + 6));
    }

    [Fact]
    public void A_follower_says_why_no_leader_decides()
    {
        MemberView leaderless = View() with { Leader = MemberId.None };
        Survey unaware = Answers("a") with { WithoutAutopilot = [IdOf('b')] };
        AssertSays("the majority is lost: b, c returned", Round(leaderless, Answers("a", Spare('b'), Spare('c'))));
        AssertSays("no majority: b, c do not answer", Round(leaderless, Answers("a", Spare('b'))));
        AssertSays("no leader is known", Round(leaderless, Answers("ab")));
        AssertSays("no leader is known", Round(leaderless, unaware));
        AssertSays("no leader is known", Round(View("") with { Leader = MemberId.None }, Answers("a")));
        AssertSays("autopilot is not on at the leader", Round(View() with { Leader = IdOf('b') }, unaware));
        AssertSays("the leader does not answer", Round(View() with { Leader = IdOf('c') }, unaware));
    }

    [Theory]
    [InlineData(true, true, false, "adding c")]
    [InlineData(false, true, false, "there are two histories")]
    [InlineData(true, false, false, "there are two histories")]
    [InlineData(true, true, true, "there are two histories")]
    public void Beside_another_history_members_change_only_while_that_has_no_leader(bool isLeaderless, bool hasSpare, bool isRefused, string decision)
    {
        AutopilotReport other = Member('d', cluster: 5) with { IsLeaderless = isLeaderless };
        MemberView view = View("ab") with { Expulsion = isRefused ? Expulsion.Removed : Expulsion.None };
        AutopilotStep step = Round(view, hasSpare ? Answers("ab", other, Spare('c')) : Answers("ab", other));
        AssertSays(decision, step);
        Assert.Equal(isRefused, step.Suspends);
    }

    [Fact]
    public void A_member_that_is_refused_or_outnumbered_is_suspended_and_keeps_its_id()
    {
        Assert.True(Round(View() with { Expulsion = Expulsion.Removed }, Answers("a")).Suspends);
        Assert.False(Round(View("a"), Answers("a")).Suspends);
        Assert.True(Round(View("a"), Answers("a", Member('b', cluster: 5), Member('c', cluster: 5))).Suspends);
        Assert.Equal(AutopilotPhase.Member, _driver.State.Phase);
    }

    [Fact]
    public void Old_data_is_deleted_only_by_a_committed_voter_of_a_cluster_at_rest()
    {
        _directory.Copies.AddRange([new("old", new StoppedLog(Processes.History, 10), BlocksJoin: false), new("unreadable", null, BlocksJoin: false)]);
        Round(View(), Answers("ab"));
        Round(View("bc", "a") with { Leader = IdOf('b') }, Answers("abc"));
        Round(View() with { Leader = IdOf('b'), IsCommitted = false }, Answers("abc"));
        Assert.Equal(2, _directory.Copies.Count);
        Round(View(), Answers("abc"));
        Assert.Single(_directory.Copies);
        Assert.Equal(["unreadable"], _driver.KeptCopies);
    }

    [Fact]
    public void A_step_holds_only_in_the_term_and_the_configuration_that_it_was_decided_in()
    {
        Assert.True(View().Continues(View() with { CommitIndex = 9 }));
        Assert.False(View().Continues(View() with { Term = 1 }));
        Assert.False(View().Continues(View("abc", "d")));
    }

    private static AutopilotReport Switched(char member, int times) => Member(member) with { State = Member(member).State with { Switches = times } };

    private AutopilotStep Round(MemberView view, Survey survey, bool? pauses = null, long nowNs = 0) => _driver.Next(Options, view, survey, pauses, nowNs);
}
