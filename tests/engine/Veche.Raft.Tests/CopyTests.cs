using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>Member 1 of three starts from a copy of its files, with one entry.</summary>
public sealed class CopyTests
{
    private readonly CoreHarness _node = new(
        options: DefaultOptions with { PreVote = true }, start: StartWith(3, new HardState(1, MemberId.None), 1) with { IsCopy = true });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_supports_only_the_longest_log_and_only_when_it_knows_all(bool preVote)
    {
        Assert.False(Supports(2, lastIndex: 1, preVote));
        Assert.True(Supports(3, lastIndex: 5, preVote: true));
        Assert.False(Supports(2, lastIndex: 1, preVote));
        Assert.True(Supports(3, lastIndex: 5, preVote));
    }

    [Fact]
    public void It_campaigns_only_when_no_voter_has_more()
    {
        _node.TimeOut();
        _node.Receive(new VoteReply(M(2), Self, 2, Granted: true, PreVote: true));
        Assert.Equal(Role.PreCandidate, _node.Core.Role);
        _node.Receive(new VoteReply(M(3), Self, 2, Granted: true, PreVote: true));
        Assert.Equal(Role.Candidate, _node.Core.Role);
    }

    [Fact]
    public void It_is_a_copy_until_it_has_stored_an_entry_of_its_leader()
    {
        _node.AppendFrom(M(2), term: 3, _node.Core.LastPosition, commit: 1, 2);
        _node.Persist();
        Assert.True(_node.Core.IsCopy);
        _node.AppendFrom(M(2), term: 3, _node.Core.LastPosition, commit: 1, 3);
        Assert.True(_node.Core.IsCopy);
        _node.Persist();
        Assert.False(_node.Core.IsCopy);
    }

    [Fact]
    public void It_does_not_wait_to_hear_of_the_logs_of_witnesses_and_learners()
    {
        RaftStart start = StartWith(3, new HardState(1, MemberId.None), 1);
        Configuration members = Configuration.Of([M(1), M(2), M(3)], learners: [M(4)]).WithWitnesses([M(3)]);
        var node = new CoreHarness(options: DefaultOptions with { PreVote = true }, start: start with { IsCopy = true, Base = new(LogPosition.Zero, members) });
        node.AskForVote(M(2), term: 2, preVote: true, new LogPosition { Index = 1, Term = 1 });
        Assert.True(Assert.Single(node.Sent<VoteReply>()).Granted);
    }

    private bool Supports(int candidate, long lastIndex, bool preVote)
    {
        _node.AskForVote(M(candidate), term: 2, preVote, new LogPosition { Index = lastIndex, Term = 1 });
        return Assert.Single(_node.Sent<VoteReply>()).Granted;
    }
}
