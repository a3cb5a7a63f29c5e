using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Membership;

namespace Veche.Server.Tests;

/// <summary>A member has seen no commit for 9 seconds.</summary>
public sealed class LeaderConditionTests
{
    private static readonly MemberId Leader = new(1), Follower = new(2);

    [Fact]
    public void A_leader_says_that_it_commits_nothing() =>
        Assert.Contains("has committed nothing for 9.0 s", ConditionAt(Leader, Ailments.Disk), StringComparison.Ordinal);

    [Fact]
    public void A_follower_says_only_what_it_has_seen() =>
        Assert.StartsWith("this member has seen no commit", ConditionAt(Follower, Ailments.None), StringComparison.Ordinal);

    [Theory]
    [InlineData(Ailments.Disk)]
    [InlineData(Ailments.Apply)]
    public void A_slow_follower_does_not_blame_its_leader(Ailments ailments) => Assert.Null(ConditionAt(Follower, ailments));

    private static string? ConditionAt(MemberId self, Ailments ailments)
    {
        var status = new MemberStatus
        {
            Role = self == Leader ? Role.Leader : Role.Follower,
            Term = 2,
            Leader = Leader,
            FirstIndex = 1,
            LastIndex = 9,
            CommitIndex = 5,
            AppliedIndex = 5,
            Configuration = Configuration.Of([Leader, Follower]),
            Ailments = ailments,
            UncommittedSinceNs = 0,
        };
        return LeaderCondition.Of(status, self, boundMs: 4000, nowNs: 9_000_000_000);
    }
}
