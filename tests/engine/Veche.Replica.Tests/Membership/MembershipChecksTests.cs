using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Membership;

/// <summary>Why a change of the configuration is refused, and whether a later answer could still allow it.</summary>
public sealed class MembershipChecksTests
{
    private static readonly MemberId Fifth = new(5);
    private static readonly Configuration WithLearner = Configuration.Of(Three.Voters, [Fourth]);
    private static readonly MembershipChecks Checks = new([], []) { Addressed = [Fourth] };
    private static readonly ConfigurationChange Promotion = ConfigurationChange.Of(ConfigurationOperation.Promote, Fourth);

    [Fact]
    public void A_change_that_does_not_fit_is_refused_at_once() =>
        Assert.Equal("Invalid 0, final", Verdict(Checks, ConfigurationChange.Of(ConfigurationOperation.Remove, Fifth), ready: 4));

    [Fact]
    public void A_change_of_learners_needs_no_answers() => Assert.Null(Verdict(Checks, ConfigurationChange.Of(ConfigurationOperation.Remove, Fourth), 1));

    [Fact]
    public void Every_new_voter_needs_an_address() => Assert.Equal(
        "NoAddress 5, final",
        Verdict(Checks, new ConfigurationChange([.. Promotion.Operations, (ConfigurationOperation.AddVoter, Fifth)], default), ready: 4));

    [Fact]
    public void A_silent_learner_is_waited_for_and_a_loading_one_is_not()
    {
        Assert.Equal("NotCaughtUp 4, for now", Verdict(Checks, Promotion, ready: 3));
        Assert.Equal("NotCaughtUp 4, final", Verdict(Checks with { Loading = [Fourth] }, Promotion, ready: 4));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cluster_counts_as_unable_to_elect_only_when_the_answers_are_overdue(bool isOverdue)
    {
        Configuration current = Three.WithQuorums(new QuorumSizes(3, 1));
        var change = ConfigurationChange.OfQuorums(new QuorumSizes(3, 2));
        Assert.Equal(isOverdue, Checks.WhyNot(current, change, static member => member != Third, isOverdue, out _) is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_etcds_strict_check_counts_the_members_that_have_started(bool isStrict)
    {
        var policy = new EtcdPolicy([Listed(1, "a"), Listed(2), Listed(3), Listed(4, isLearner: true)], isStrict, MaxLearners: 1);
        MembershipRule? expected = isStrict ? MembershipRule.NotEnoughStarted : null;
        Assert.Equal(expected, WhyNotAdd(policy, Listed(5)));
        Assert.Equal(expected, policy.WhyNot(WithLearner, Promotion)?.Rule);
        Assert.Equal(expected, policy.WhyNot(WithLearner, ConfigurationChange.Of(ConfigurationOperation.Remove, Third))?.Rule);
    }

    [Theory]
    [InlineData(true, true, "")]
    [InlineData(true, false, nameof(MembershipRule.NotCaughtUp))]
    [InlineData(false, true, nameof(MembershipRule.NotLearner))]
    public void A_learner_in_sync_is_promoted_even_before_it_has_a_name(bool isLearner, bool isInSync, string expected)
    {
        var policy = new EtcdPolicy([Listed(1, "a"), Listed(4, isLearner: isLearner) with { IsInSync = isInSync }], IsStrict: true, MaxLearners: 1);
        Assert.Equal(expected, $"{policy.WhyNot(WithLearner, Promotion)?.Rule}");
    }

    [Fact]
    public void Learners_are_limited_and_an_address_belongs_to_one_member()
    {
        var policy = new EtcdPolicy([Listed(1, "a"), Listed(4, isLearner: true)], IsStrict: true, MaxLearners: 1);
        Assert.Equal(MembershipRule.TooManyLearners, WhyNotAdd(policy, Listed(5, isLearner: true)));
        Assert.Equal(MembershipRule.AddressInUse, WhyNotAdd(policy, Listed(5) with { Urls = ["url4"] }));
        Assert.Equal(MembershipRule.AddressInUse, policy.WhyNotMove(Self, ["url9", "url4"])?.Rule);
        Assert.Equal(MembershipRule.NotFound, policy.WhyNotMove(Fifth, ["url9"])?.Rule);
        Assert.Null(policy.WhyNotMove(Self, ["url9", "url1"]));
    }

    [Theory]
    [InlineData(false, 0, false)]
    [InlineData(true, 0, true)]
    [InlineData(false, 1, true)]
    [InlineData(false, 2, false)]
    public void A_newcomer_with_a_history_or_a_quorum_of_its_own_is_of_another_cluster(bool hasHistory, int voters, bool isForeign)
    {
        MemberId[] members = [Fourth, Self];
        var newcomer = new Newcomer(hasHistory, Configuration.Of(members[..voters]));
        Assert.Equal(isForeign, newcomer.IsOfAnotherCluster(Three));
        Assert.Equal(newcomer, Newcomer.Read(newcomer.Write()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_newcomers_answer_that_is_cut_short_is_an_error(int length) =>
        Assert.Throws<IOException>(() => Newcomer.Read(new Newcomer(true, Three).Write().AsMemory(0, length)));

    private static ListedMember Listed(ulong id, string name = "", bool isLearner = false) =>
        new(new MemberId(id), name, [$"url{id}"], isLearner, IsHealthy: true) { IsInSync = true };

    private static MembershipRule? WhyNotAdd(EtcdPolicy policy, ListedMember added) =>
        (policy with { Added = added }).WhyNot(WithLearner, ConfigurationChange.Of(ConfigurationOperation.AddLearner, added.Id))?.Rule;

    private static string? Verdict(MembershipChecks checks, ConfigurationChange change, ulong ready) =>
        checks.WhyNot(WithLearner, change, member => member.Value <= ready, isOverdue: false, out bool isFinal) is { } refusal
            ? $"{refusal.Rule} {refusal.Member}, {(isFinal ? "final" : "for now")}"
            : null;
}
