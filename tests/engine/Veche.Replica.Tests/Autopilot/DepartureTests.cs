using Veche.Replica.Autopilot;
using Veche.Replica.Forks;
using static Veche.Replica.Tests.Autopilot.Processes;

namespace Veche.Replica.Tests.Autopilot;

/// <summary>When the member at a gives up its id, and when it deletes the data of that id.</summary>
public sealed class DepartureTests
{
    private static readonly AutopilotReport Without = Member('b', "bc");
    private static readonly MemberView Refused = View() with { Expulsion = Expulsion.Removed };

    private readonly MemoryDirectory _directory = new();

    [Fact]
    public void A_refusal_alone_is_enough_only_without_entries()
    {
        Assert.Null(Reason(Refused, 1));
        Assert.Equal(DepartureReason.Removed, Reason(Refused with { HasEntries = false }, 1));
        Assert.Equal(DepartureReason.OlderCopy, Reason(View() with { HasEntries = false, Expulsion = Expulsion.LostEntries }, 1));
    }

    [Fact]
    public void A_member_is_removed_when_a_peer_that_has_passed_its_join_lists_only_others()
    {
        Assert.Equal(DepartureReason.Removed, Reason(View(), 10, Member('c'), Without with { IsLeaderless = true }));
        Assert.Equal(DepartureReason.Removed, Reason(Refused, null, Without));
        Assert.Null(Reason(View(), null, Without));
        Assert.Null(Reason(View(), 11, Without));
        Assert.Null(Reason(View(), 1, Member('c'), Without with { Members = [] }, Member('b', "bc", cluster: 5), Without with { CommitIndex = 9 }));
    }

    [Fact]
    public void A_refusal_makes_up_for_a_history_that_proves_less()
    {
        (long JoinedAt, AutopilotReport Peer)[] cases =
        [
            (11, Without with { CommitIndex = 11, IsLeaderless = true }),
            (1, Without with { Lineage = Lineage.Empty }),
            (8, Without with { Lineage = ForkAt(8) }),
        ];
        foreach ((long joinedAt, AutopilotReport peer) in cases)
        {
            Assert.Null(Reason(View() with { SettledIndex = 5 }, joinedAt, peer));
            Assert.Equal(DepartureReason.Removed, Reason(Refused with { SettledIndex = 5 }, joinedAt, peer));
        }

        Assert.Null(Reason(Refused, 1, Without with { Lineage = ForkAt(10) }));
    }

    [Fact]
    public void An_older_copy_gives_way_only_to_a_cluster_that_has_gone_on()
    {
        MemberView older = View() with { Expulsion = Expulsion.LostEntries };
        Assert.Equal(DepartureReason.OlderCopy, Reason(older, 1, Member('b')));
        Assert.Null(Reason(older, 1, Member('b') with { IsLeaderless = true }));
    }

    [Theory]
    [InlineData("a", true, 11, true)]
    [InlineData("a", true, 10, false)]
    [InlineData("a", false, 11, false)]
    [InlineData("b", true, 11, false)]
    [InlineData("ab", true, 11, false)]
    public void A_suspended_only_voter_is_outdated_by_a_commit_beyond_its_log(string voters, bool isSuspended, long committed, bool isOutdated)
    {
        MemberView view = View(voters) with { IsSuspended = isSuspended };
        AutopilotReport peer = Member('b') with { CommitIndex = committed };
        Assert.Equal(isOutdated ? DepartureReason.OlderCopy : null, Reason(view, 1, peer));

        var others = new OtherHistories();
        others.Update(Member('a').State, Options, view, new Survey([peer]), nowNs: 0);
        Assert.Equal(isOutdated, others.Reports.Contains(peer));
    }

    [Fact]
    public void The_copies_that_a_healthy_cluster_lacks_are_named_until_an_operator_removes_them()
    {
        var copies = new DataCopies(_directory);
        string Sweep(bool isHealthy)
        {
            copies.Sweep(Member('a').State, View(), Answers("abc"), isHealthy);
            return string.Join(' ', copies.Kept);
        }

        _directory.Copies.AddRange([Copy("restarted", 8), Copy("shorter", 9), Copy("equal", 10), Copy("longer", 11)]);
        Assert.Equal("", Sweep(isHealthy: false));
        _directory.Copies[0] = Copy("restarted", 12);
        Assert.Equal("restarted longer", Sweep(isHealthy: true));
        Assert.Equal(2, _directory.Copies.Count);
        _directory.Copies.RemoveAt(0);
        Assert.Equal("longer", Sweep(isHealthy: false));
    }

    [Theory]
    [InlineData(true, 10, 0)]
    [InlineData(true, 9, 1)]
    [InlineData(false, 10, 1)]
    public void A_copy_that_blocks_the_join_goes_when_most_other_members_have_applied_it(bool blocksJoin, long appliedAtThird, int left)
    {
        _directory.Copies.Add(Copy("old", 10) with { BlocksJoin = blocksJoin });
        new DataCopies(_directory).Sweep(Member('a').State, View(), Answers("ab", Member('c') with { AppliedIndex = appliedAtThird }), isHealthy: false);
        Assert.Equal(left, _directory.Copies.Count);
    }

    private static DataCopy Copy(string path, long lastIndex) => new(path, new StoppedLog(Processes.History, lastIndex), BlocksJoin: false);

    private static DepartureReason? Reason(MemberView view, long? joinedAt, params AutopilotReport[] peers) =>
        Departure.Of(Member('a').State with { MemberAt = joinedAt }, view, new Survey(peers));
}
