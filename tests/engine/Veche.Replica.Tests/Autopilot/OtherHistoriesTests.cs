using Veche.Replica.Autopilot;
using static Veche.Replica.Tests.Autopilot.Processes;

namespace Veche.Replica.Tests.Autopilot;

public sealed class OtherHistoriesTests
{
    private readonly OtherHistories _others = new();

    [Theory]
    [InlineData('b', "b", 10, 10, true)]
    [InlineData('b', "b", 9, 10, false)]
    [InlineData('b', "b", 10, 9, false)]
    [InlineData('a', "a", 10, 10, false)]
    [InlineData('a', "b", 10, 10, true)]
    [InlineData('b', "a", 10, 10, true)]
    public void A_fork_counts_at_another_process_once_both_have_committed_it(char id, string address, long here, long there, bool counts)
    {
        Update(View() with { SettledIndex = here }, [Member(id) with { Address = address, Lineage = ForkAt(10), CommitIndex = there }]);
        Assert.Equal(counts ? 1 : 0, _others.Reports.Count);
    }

    [Theory]
    [InlineData("a", "abc", false, true)]
    [InlineData("a", "abc", true, false)]
    [InlineData("a", "abcd", false, false)]
    [InlineData("a", "bcd", false, false)]
    [InlineData("ae", "abc", false, false)]
    public void An_only_voter_is_outnumbered_by_a_majority_that_lists_its_address(string voters, string theirs, bool wasForced, bool isOutnumbered)
    {
        Update(View(voters) with { HasRemoved = _ => wasForced }, [Member('b', theirs, 5), Member('c', theirs, 5)]);
        Assert.Equal(isOutnumbered, _others.IsOutnumbered);
    }

    [Fact]
    public void A_majority_counts_through_its_silence_until_each_has_given_up_its_data()
    {
        Update(View("a"), [Member('b', cluster: 5), Member('c', cluster: 5)]);
        Update(View("a"), [Member('c', cluster: 5)]);
        Assert.Equal(["b", "c"], _others.Reports.Select(static report => report.Address));
        Update(View("a"), [Spare('b')]);
        Assert.True(_others.IsOutnumbered);
        Update(View("a"), [Spare('c')]);
        Assert.False(_others.IsOutnumbered);
    }

    [Fact]
    public void The_description_follows_new_sides_at_once_and_writes_after_ten_seconds()
    {
        (long, char, long, long)[] rounds = [(5, 'b', 1, 1), (10_000_000_005, 'b', 2, 1), (10_000_000_006, 'b', 3, 3), (10_000_000_007, 'c', 4, 4)];
        foreach ((long nowNs, char other, long committed, long shown) in rounds)
        {
            Update(View(), [Member(other, cluster: 5) with { CommitIndex = committed }], nowNs);
            Assert.Contains($"{other} has cluster 5 with {shown} entries", _others.Description, StringComparison.Ordinal);
        }
    }

    private void Update(MemberView view, AutopilotReport[] reports, long nowNs = 0) =>
        _others.Update(Member('a').State, Options, view, new Survey(reports), nowNs);
}
