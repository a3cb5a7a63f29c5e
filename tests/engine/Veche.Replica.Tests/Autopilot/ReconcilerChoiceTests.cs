using Veche.Raft;
using Veche.Replica.Autopilot;
using static Veche.Replica.Tests.Autopilot.Processes;

namespace Veche.Replica.Tests.Autopilot;

/// <summary>Which member or spare the leader chooses, and what keeps it from choosing any.</summary>
public sealed class ReconcilerChoiceTests
{
    private const string Idle = "the cluster has the wanted size";

    private readonly LearnerProgress _progress = new();

    [Fact]
    public void Nothing_changes_in_a_joint_configuration_with_special_quorums_or_with_two_sizes()
    {
        AutopilotStep In(Configuration configuration) => Decide(View() with { Configuration = configuration }, Answers("ab", Spare('c')));
        AssertSays("the last change", In(Configuration.Of("abc".Select(IdOf), outgoingVoters: "ab".Select(IdOf))));
        AssertSays("the cluster has witnesses or flexible quorums", In(View().Configuration.WithWitnesses([IdOf('b')])));
        AssertSays("the cluster has witnesses or flexible quorums", In(View().Configuration.WithQuorums(new QuorumSizes(3, 1))));
        AssertSays("the wanted size is 3 at the leader, and another at c", Decide(View(), Answers("ab", Member('c') with { Size = 5 })));
    }

    [Fact]
    public void A_learner_that_is_gone_is_removed() =>
        Assert.Equal([(ConfigurationOperation.Remove, IdOf('c'))], Decide(View("ab", "c"), Answers("ab"), gone: "c").Change!.Operations);

    [Fact]
    public void A_member_that_has_given_up_its_id_is_removed() =>
        AssertSays("removing c", Decide(View(), Answers("ab", Member('c') with { State = Member('c').State with { Phase = AutopilotPhase.Removed } })));

    [Fact]
    public void A_cluster_grows_before_it_replaces_a_voter() =>
        AssertSays("promoting d", Decide(View("abc", "d"), new Survey([.. "abd".Select(static member => Member(member) with { Size = 5 })]), gone: "c"));

    [Fact]
    public void Only_a_spare_of_this_cluster_with_its_own_id_and_address_is_added()
    {
        AutopilotReport[] unfit =
            [Member('c'), Spare('c') with { Token = "other" }, Spare('b'), Spare('c') with { State = new AutopilotState(IdOf('b')) }];
        Assert.All(unfit, report => AssertSays("adding d", Decide(View("ab"), Answers("ab", Spare('e'), report, Spare('d')))));
    }

    [Theory]
    [InlineData(1, 'b')]
    [InlineData(0, 'c')]
    public void A_leader_that_is_to_be_removed_hands_over_to_the_first_voter_that_may_lead(int priority, char successor)
    {
        MemberView view = View("abcd") with { Configuration = View("abcd").Configuration.WithPriority(IdOf('b'), priority) };
        Assert.Equal(IdOf(successor), Decide(view, Answers("abcd") with { Seeded = ["b", "c", "d"] }).Successor);
    }

    [Fact]
    public void A_leader_stores_its_address_when_the_configuration_has_none_and_a_voter_lists_another()
    {
        Assert.Null(Decide(View(), Answers("bac")).Change);
        Survey survey = Answers("ba", Member('c') with { Members = [new(IdOf('b'), "old")] });
        AutopilotStep step = Decide(View(), survey);
        AssertSays("storing b as the address of member 2", step);
        Assert.True(step.Change!.TryApply(View().Configuration, out Configuration? stored, out _));
        AssertSays(Idle, Decide(View() with { Configuration = stored }, survey));
    }

    [Theory]
    [InlineData("z", "adding d", "promoting d")]
    [InlineData("y", Idle, "removing the learner d")]
    public void A_voter_is_exchanged_only_for_one_in_a_zone_with_two_voters_fewer(string zone, string ofSpare, string ofLearner)
    {
        AutopilotReport[] voters = [.. "abc".Zip("xxy", static (member, own) => Member(member) with { Zone = $"{own}" })];
        AssertSays(ofSpare, Decide(View(), new Survey([.. voters, Spare('d') with { Zone = zone }])));
        AssertSays(ofLearner, Decide(View("abc", "d"), new Survey([.. voters, Member('d') with { Zone = zone }])));
    }

    [Fact]
    public void A_stalled_learner_is_not_given_up_for_an_address_that_has_failed_more_often()
    {
        StallAndRemove("d");
        Wait("c", ReplaceAfterNs + 1);
        AssertSays("the learner c has applied nothing", Decide(View("ab", "c"), Answers("abc", Spare('d'))));
        AssertSays("removing the learner c", Decide(View("ab", "c"), Answers("abc", Spare('d'), Spare('e'))));
    }

    [Fact]
    public void A_learner_that_has_applied_everything_is_not_stalled()
    {
        _progress.Update(Options, View("ab", "cd"), Answers("c"), 0);
        _progress.Update(Options, View("ab", "cd"), Answers("c"), ReplaceAfterNs + 1);
        Assert.Equal((false, true), (_progress.IsStalled(At('c')), _progress.IsStalled(At('d'))));
    }

    [Fact]
    public void Each_attempt_at_an_address_gets_twice_the_time_up_to_a_limit()
    {
        foreach (int factor in (int[])[1, 2, 4, 8, 16, 32, 64, 64])
        {
            Wait("c", factor * ReplaceAfterNs);
            Assert.False(_progress.IsStalled(At('c')));
            Wait("c", (factor * ReplaceAfterNs) + 1);
            Assert.True(_progress.IsStalled(At('c')));
            Wait("", 0);
        }
    }

    [Theory]
    [InlineData(AutopilotOptions.MaxSeeds, 1)]
    [InlineData(AutopilotOptions.MaxSeeds + 1, 0)]
    public void Failures_are_remembered_for_as_many_addresses_as_there_can_be_seeds(int addresses, int remembered)
    {
        StallAndRemove(string.Concat(Enumerable.Range('c', addresses).Select(static address => (char)address)));
        Assert.Equal(remembered, _progress.FailuresAt("d"));
    }

    private void StallAndRemove(string learners)
    {
        Wait(learners, ReplaceAfterNs + 1);
        Wait("", 0);
    }

    private void Wait(string silentLearners, long forNs)
    {
        _progress.Update(Options, View("ab", silentLearners), Answers("ab"), 0);
        _progress.Update(Options, View("ab", silentLearners), Answers("ab"), forNs);
    }

    /// <summary>The first report is the leader's.</summary>
    private AutopilotStep Decide(MemberView view, Survey survey, string gone = "")
    {
        AutopilotReport leader = survey.Reports[0];
        AutopilotOptions options = Options with { Address = leader.Address, Size = leader.Size };
        return new Reconciler(leader.State, options, view with { Leader = leader.Id }, survey, 10, id => gone.Select(IdOf).Contains(id), _progress).Next();
    }
}
