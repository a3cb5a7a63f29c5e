using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Membership;

/// <summary>The next step of replacing member 3 by member 4, from each state in which a caller can find the cluster.</summary>
public sealed class MembershipGoalTests
{
    private static readonly MembershipGoal Goal = new(Fourth, "new:1", Third);

    [Theory]
    [InlineData("new:1", null, false, "Promote")]
    [InlineData("other:1", null, false, "IdInUse 4")]
    [InlineData("other:1", null, true, "Promote")]
    [InlineData(null, "new:1", false, "Promote")]
    [InlineData(null, "other:1", true, "IdInUse 4")]
    public void A_member_with_the_new_id_must_be_the_new_member(string? stored, string? configured, bool mayHaveBegun, string expected)
    {
        var change = ConfigurationChange.Of(ConfigurationOperation.AddLearner, Fourth);
        change = stored is null ? change : change with { Addresses = new Dictionary<MemberId, string> { [Fourth] = stored } };
        Assert.True(change.TryApply(Three, out Configuration? current, out _));
        Assert.Equal(expected, Describe(Goal.Next(current, Self, mayHaveBegun, configured)));
    }

    [Fact]
    public void A_replacement_that_is_complete_may_be_asked_for_again() =>
        Assert.Equal("Done", Describe(Goal.Next(Configuration.Of([Self, Second, Fourth]), Self, mayHaveBegun: false, "new:1")));

    /// <summary>A member is its id, followed by l for a learner, d when it is down, and n when it has not started.</summary>
    [Theory]
    [InlineData("1 2 3", "m4", "url4", "AddLearner")]
    [InlineData("1 2 3", "m3", "url4", "NameInUse 3")]
    [InlineData("1 2 3", "m4", "url3", "AddressInUse 3")]
    [InlineData("1 2 3d", "m3", "url3", "Remove")]
    [InlineData("1 2 3d", "m2", "url3", "NameInUse 2")]
    [InlineData("1 2", "m3", "url3", "AddLearner")]
    [InlineData("1 3d", "m4", "url4", "NoQuorum 3")]
    [InlineData("1 2d 3", "m4", "url4", "Unhealthy 2")]
    [InlineData("1 2l 3", "m4", "url4", "TooManyLearners 2")]
    [InlineData("1 2 3l", "m4", "url4", "ReplacesLearner 3")]
    [InlineData("1 2 3 4ln", "m4", "url4", "AwaitStart")]
    [InlineData("1 2 3 4l", "m5", "url4", "OtherName 4")]
    [InlineData("1 2 3 4l", "m4", "url4", "Promote")]
    [InlineData("1 2 3 4", "m4", "url4", "Remove")]
    [InlineData("1 2 4", "m4", "url4", "Done")]
    public void Through_etcds_API_one_member_changes_at_a_time_and_one_that_is_down_goes_first(string members, string name, string url, string expected)
    {
        MembershipStep step = Goal.Next([.. members.Split(' ').Select(Listed)], Self, name, [url]);
        Assert.Equal(expected, Describe(step));
        Assert.True(step.Change is null or { Operations.Count: 1 });

        static ListedMember Listed(string text) =>
            new(new MemberId((ulong)(text[0] - '0')), text.Contains('n') ? "" : $"m{text[0]}", [$"url{text[0]}"], text.Contains('l'), !text.Contains('d'));
    }

    private static string Describe(MembershipStep step) => step.Refusal is { } refusal ? $"{refusal.Rule} {refusal.Member}" : $"{step.Action}";
}
