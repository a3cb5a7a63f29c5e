using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>A follower commits what it and a distant leader hold durably.</summary>
public sealed class FollowerCommitTests
{
    private static readonly RaftOptions Distant = DefaultOptions with { FollowerCommitRoundTripMs = 0 };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_follower_commits_when_both_have_synced_in_either_order(bool leaderIsFirst)
    {
        var node = new CoreHarness();
        node.AppendFrom(M(2), 1, LogPosition.Zero, 0, 1, 1, 1);
        Action[] syncs = [() => node.Receive(new DurableNotice(M(2), Self, 1, 2)), () => node.Persist()];
        syncs[leaderIsFirst ? 0 : 1]();
        Assert.Equal(0, node.Core.CommitIndex);
        syncs[leaderIsFirst ? 1 : 0]();
        Assert.Equal(2, node.Core.CommitIndex);
    }

    /// <summary>Raft §5.4.2: a later leader may still replace an older term's entry that a quorum holds.</summary>
    [Fact]
    public void Entries_of_an_older_term_are_committed_only_with_one_of_this_term_that_both_have_synced()
    {
        const int Entries = 4;
        var cases = from older in Enumerable.Range(0, Entries + 1)
                    from synced in Enumerable.Range(1, Entries)
                    from announced in Enumerable.Range(1, Entries + 1)
                    select (older, synced, announced);
        Assert.All(cases, static one =>
        {
            long[] terms = [.. Enumerable.Range(0, Entries).Select(i => i < one.older ? 1L : 2L)];
            var node = new CoreHarness();
            node.AppendFrom(M(2), 2, LogPosition.Zero, 0, terms[..one.synced]);
            node.Persist();
            node.AppendFrom(M(2), 2, LogPosition.Zero, 0, terms);
            node.Receive(new DurableNotice(M(2), Self, 2, one.announced));
            int atBoth = Math.Min(one.synced, one.announced);
            Assert.Equal(atBoth > one.older ? atBoth : 0, node.Core.CommitIndex);
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_notice_commits_no_entry_of_another_term(long term)
    {
        var node = new CoreHarness(start: StartWith(3, new HardState(2, MemberId.None), 1, 1));
        node.Receive(new Heartbeat(M(2), Self, 2, 0, 0));
        node.Receive(new DurableNotice(M(2), Self, term, 2));
        Assert.Equal((0, 2), (node.Core.CommitIndex, node.Core.Term));
    }

    [Theory]
    [MemberData(nameof(ReadTests.EachConfiguration), MemberType = typeof(ReadTests))]
    public void A_follower_commits_only_where_it_and_the_leader_are_a_commit_quorum(string name)
    {
        (Configuration members, bool isQuorum) = ReadTests.Configurations[name];
        var node = new CoreHarness(start: new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, members) });
        node.AppendFrom(M(3), 1, LogPosition.Zero, 0, 1);
        node.Persist();
        node.Receive(new DurableNotice(M(3), Self, 1, 1));
        Assert.Equal(isQuorum ? 1 : 0, node.Core.CommitIndex);
    }

    [Theory]
    [MemberData(nameof(ReadTests.EachConfiguration), MemberType = typeof(ReadTests))]
    public void A_leader_announces_only_what_is_durable_and_only_to_those_that_make_a_quorum_of_copies_with_it(string name)
    {
        (Configuration members, bool isQuorum) = ReadTests.Configurations[name];
        var node = new CoreHarness(options: Distant, start: new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, members) });
        node.Lead();
        node.Propose("synced");
        node.Propose("not synced");
        node.Step(new RaftInput.Persisted(node.Writes[^2].WriteId));
        Assert.Equal(
            isQuorum && members.Witnesses.Count == 0 ? [2] : [], node.Sent<DurableNotice>().Where(static sent => sent.To == M(3)).Select(static sent => sent.Index));
    }

    [Fact]
    public void Reads_cover_what_was_announced()
    {
        CoreHarness node = Announcing(Distant);
        Assert.Equal(1, node.Core.CommitIndex);
        node.Receive(new ReadIndexRequest(M(3), Self, 1, 8));
        Assert.Equal(2, Assert.Single(node.Sent<ReadIndexReply>()).Index);
        node.Step(new RaftInput.ReadIndex(9, AllowLease: false));
        node.Receive(new HeartbeatReply(M(2), Self, 1, node.Sent<Heartbeat>()[0].Round));
        Assert.Equal([new ReadOutcome(9, 2, Refusal.None)], node.Out.Reads);
    }

    [Fact]
    public void A_leader_with_leases_announces_nothing() =>
        Assert.Empty(Announcing(Distant with { CheckQuorum = true, LeaseClockDriftBoundMs = 20 }).Sent<DurableNotice>());

    [Fact]
    public void A_leader_announces_no_change_of_members()
    {
        var node = new CoreHarness(options: Distant);
        node.Lead();
        node.Step(new RaftInput.ChangeConfiguration(ConfigurationChange.Of(ConfigurationOperation.AddLearner, M(4))));
        node.Persist();
        Assert.Empty(node.Sent<DurableNotice>());
    }

    [Theory]
    [InlineData(new int[0], false)]
    [InlineData(new[] { 5, 9 }, true)]
    [InlineData(new[] { 4, 9 }, false)]
    public void A_leader_announces_only_while_no_quorum_has_answered_quickly(int[] roundTripsMs, bool announces)
    {
        var node = new CoreHarness(options: Distant with { FollowerCommitRoundTripMs = 5 });
        node.Lead();
        foreach (int milliseconds in roundTripsMs)
        {
            node.Step(new RaftInput.Beat());
            long round = node.Sent<Heartbeat>()[0].Round;
            node.Wait(milliseconds);
            node.Receive(new HeartbeatReply(M(2), Self, 1, round));
        }

        node.Propose("a");
        node.Persist();
        Assert.Equal(announces ? 2 : 0, node.Sent<DurableNotice>().Count);
    }

    private static CoreHarness Announcing(RaftOptions options)
    {
        var node = new CoreHarness(options: options);
        if (options.LeaseClockDriftBoundMs is not null)
        {
            node.Wait(100);
        }

        node.Lead();
        node.Propose("a");
        node.Persist();
        return node;
    }
}
