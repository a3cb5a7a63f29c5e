using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>Inputs that the core must not act on, each beside the nearest one that it takes.</summary>
public sealed class RefusedInputTests
{
    [Theory]
    [InlineData(2, 3, true)]
    [InlineData(1, 3, false)]
    [InlineData(3, 2, false)]
    [InlineData(2, 4, false)]
    public void The_terms_of_an_append_neither_fall_nor_pass_the_leaders(long firstTerm, long secondTerm, bool isTaken)
    {
        var node = new CoreHarness(start: StartWith(3, new HardState(3, MemberId.None), 2));
        node.AppendFrom(M(2), 3, new LogPosition(1, 2), 0, firstTerm, secondTerm);
        Assert.Equal(isTaken ? new LogPosition(3, 3) : new LogPosition(1, 2), node.Core.LastPosition);
    }

    [Fact]
    public void No_limit_may_be_zero() => Assert.All(
        [
            DefaultOptions with { MaxBytesPerAppend = 0 }, DefaultOptions with { MaxEntriesPerAppend = 0 }, DefaultOptions with { MaxInflightAppends = 0 },
            DefaultOptions with { MaxInflightBytes = 0 }, DefaultOptions with { MaxUncommittedBytes = 0 },
        ],
        static (RaftOptions options) => { Assert.Throws<ArgumentException>(options.Validate); });

    [Fact]
    public void An_append_with_a_gap_is_ignored()
    {
        var node = new CoreHarness();
        node.Receive(new AppendRequest(M(2), Self, 1, LogPosition.Zero, 1, 0) { Entries = [new Entry(2, 1, EntryKind.Command, ReadOnlyMemory<byte>.Empty)] });
        Assert.Equal(LogPosition.Zero, node.Core.LastPosition);
    }

    [Theory]
    [InlineData("ab", true)]
    [InlineData("abc", false)]
    public void Proposals_may_fill_the_limit_of_uncommitted_bytes_and_not_pass_it(string second, bool isTaken)
    {
        var node = new CoreHarness(options: DefaultOptions with { MaxUncommittedBytes = (2 * Entry.OverheadBytes) + 3 });
        node.Lead();
        node.Propose("a");
        Assert.Equal(isTaken ? Refusal.None : Refusal.TooManyUncommittedBytes, node.Propose(second).Refusal);
        Assert.Equal(isTaken ? 3 : 2, node.Core.LastPosition.Index);
    }

    [Fact]
    public void With_every_limit_at_one_a_leader_takes_a_proposal_when_all_is_committed()
    {
        var node = new CoreHarness(options: DefaultOptions with
        {
            MaxBytesPerAppend = 1, MaxEntriesPerAppend = 1, MaxInflightAppends = 1, MaxInflightBytes = 1, MaxUncommittedBytes = 1,
        });
        node.Lead();
        Assert.Equal(Refusal.None, node.Propose("larger than the limit").Refusal);
    }

    [Fact]
    public void Only_a_committed_entry_of_this_log_can_be_compacted()
    {
        var node = new CoreHarness();
        node.AppendFrom(M(2), 2, LogPosition.Zero, 1, 2, 2);
        node.Persist();
        node.Step(new RaftInput.Compacted(new LogPosition(1, 2)));
        Assert.Throws<ArgumentException>(() => node.Step(new RaftInput.Compacted(new LogPosition(1, 1))));
        Assert.Throws<ArgumentException>(() => node.Step(new RaftInput.Compacted(new LogPosition(2, 2))));
    }

    [Fact]
    public void A_leader_that_is_told_to_campaign_keeps_its_term()
    {
        var node = new CoreHarness();
        node.Lead();
        node.Step(new RaftInput.Campaign());
        Assert.Equal((Role.Leader, 1L), (node.Core.Role, node.Core.Term));
    }
}
