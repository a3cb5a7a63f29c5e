using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>The first election of three members, of which member 3 may have data.</summary>
public sealed class FoundingTests
{
    private const int WaitMs = 300;

    [Theory]
    [InlineData(WaitMs)]
    [InlineData(RaftOptions.WaitsForAll)]
    public void Empty_members_found_a_cluster_at_once_when_all_agree(int waitMs)
    {
        CoreHarness node = Empty(waitMs);
        node.TimeOut();
        Answer(node, 2, isGranted: true);
        Assert.Equal(Role.PreCandidate, node.Core.Role);
        Answer(node, 3, isGranted: true);
        Assert.Equal(Role.Candidate, node.Core.Role);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_empty_majority_founds_nothing_while_another_member_refuses(bool refusesFirst)
    {
        CoreHarness node = Empty(WaitMs);
        for (int round = 0; round < 20; round++)
        {
            node.TimeOut();
            Answer(node, refusesFirst ? 3 : 2, isGranted: !refusesFirst);
            Answer(node, refusesFirst ? 2 : 3, isGranted: refusesFirst);
            Assert.Equal(Role.PreCandidate, node.Core.Role);
        }
    }

    [Theory]
    [InlineData(WaitMs, true)]
    [InlineData(RaftOptions.WaitsForAll, false)]
    public void A_silent_member_is_waited_for(int waitMs, bool founds)
    {
        CoreHarness node = Empty(waitMs);
        node.TimeOut();
        long firstNs = node.NowNs;
        for (int round = 0; round < 20; round++)
        {
            Answer(node, 2, isGranted: true);
            bool isDue = founds && node.NowNs - firstNs >= WaitMs * 1_000_000L;
            Assert.Equal(isDue ? Role.Candidate : Role.PreCandidate, node.Core.Role);
            if (isDue)
            {
                return;
            }

            node.TimeOut();
        }

        Assert.False(founds);
    }

    [Fact]
    public void A_member_with_entries_needs_only_a_majority()
    {
        CoreHarness node = MemberOf(Voters(3), OptionsOf(RaftOptions.WaitsForAll), 1);
        node.TimeOut();
        Answer(node, 2, isGranted: true);
        Assert.Equal(Role.Candidate, node.Core.Role);
    }

    private static RaftOptions OptionsOf(int waitMs) => DefaultOptions with { PreVote = true, FoundingWaitMs = waitMs };

    private static CoreHarness Empty(int waitMs) => new(options: OptionsOf(waitMs));

    private static void Answer(CoreHarness node, int from, bool isGranted) =>
        node.Receive(new VoteReply(M(from), Self, node.Core.Term + (isGranted ? 1 : 0), isGranted, PreVote: true));
}
