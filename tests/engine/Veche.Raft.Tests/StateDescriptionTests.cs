using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>The explorer skips a state whose description it has seen. So states that differ must be described differently, and forks alike.</summary>
public sealed class StateDescriptionTests
{
    [Fact]
    public void Configurations_are_told_apart() =>
        AssertDistinct(ConfigurationValueTests.Samples().Values.Select(static configuration => Text(writer => writer.Configuration(configuration))));

    [Fact]
    public void The_progress_of_followers_is_told_apart()
    {
        Progress[] all =
        [
            Follower(3),
            .. Variants(
                () => Follower(2),
                one => one.Accepted(3), one => one.Probe(5), one => one.AwaitSnapshot(), one => one.RecentlyActive = true, one => one.IsIll = true,
                one => one.AckedRound = 1, one => one.ProbeSent = true, one => one.Sent(9, 1), one => one.ToldCommit = 1),
            Streaming(), Streaming((9, 1)), Streaming((9, 2)), Streaming((7, 1), (9, 1)), Streaming((8, 1), (9, 1)), Streaming((8, 1), (9, 2)),
        ];
        AssertDistinct(all.Select(static one => Same(one.Describe, one.Fork(DefaultOptions).Describe)));
        AssertDistinct(Variants(() => new Inflights(9, 9), one => one.Add(1, 1)).Select(static one => Text(one.Describe)));
    }

    [Fact]
    public void What_was_in_flight_is_forgotten_with_the_state_of_replication()
    {
        foreach (Action<Progress> enter in new Action<Progress>[] { one => one.Probe(9), one => one.Replicate(), one => one.AwaitSnapshot() })
        {
            Progress[] all = [.. Variants(() => Follower(2), one => one.Sent(9, 1)), Streaming((8, 1))];
            Array.ForEach(all, enter);
            Assert.Single(all.Select(static one => Text(one.Describe)).Distinct());
        }
    }

    [Fact]
    public void Followers_and_candidates_are_told_apart()
    {
        AssertRoles(
            new FollowerState(M(2), 0), new FollowerState(M(3), 0), new FollowerState(M(2), 0) { LeaderDurableIndex = 1 },
            new FollowerState(M(2), 0) { ReadsAtLeader = { 1, 2 } }, new FollowerState(M(2), 0) { ReadsAtLeader = { 1, 3 } });
        AssertRoles([.. Variants(() => new CandidateState(Role.Candidate, 0), one => one.Granted.Add(M(2)), one => one.Denied.Add(M(2)))]);
    }

    [Fact]
    public void Leaders_are_told_apart() => AssertRoles(
    [
        new LeaderState(Self, 2),
        .. Variants(
            () => new LeaderState(Self, 1),
            one => one.AnnouncedIndex = 1, one => one.TransferTarget = M(2), one => one.IsCaretaker = true, one => one.LastIndexAtLook = 1,
            one => one.LooksToPass = 1, one => one.LeaseVoid = true, one => one.LastIndexAtCheck = 1, one => one.OverdueIndex = 1,
            one => one.Reads.BeginRound(0),
            one => one.Followers.AddRange([Follower(2), Follower(3)]), one => one.Followers.AddRange([Follower(2), Follower(4)])),
    ]);

    [Fact]
    public void Waiting_reads_are_told_apart()
    {
        static ReadQueue Waiting(int from, long readId, long? index = null, int round = 0)
        {
            var reads = new ReadQueue { Fresh = { (MemberId.None, 1), (M(from), readId) } };
            while (reads.LastRound < 2)
            {
                if (reads.BeginRound(0) == round && index is { } at)
                {
                    reads.JoinRound(at);
                }
            }

            return reads;
        }

        ReadQueue none = Waiting(2, 2);
        none.Fresh.Clear();
        ReadQueue[] all =
        [
            none, Waiting(2, 2), Waiting(3, 2), Waiting(2, 3),
            Waiting(2, 2, 5, 1), Waiting(3, 2, 5, 1), Waiting(2, 3, 5, 1), Waiting(2, 2, 6, 1), Waiting(2, 2, 5, 2),
        ];
        AssertDistinct(all.Select(static reads =>
        {
            var copy = new ReadQueue();
            copy.CopyFrom(reads);
            return Same(reads.Describe, copy.Describe);
        }));
    }

    [Fact]
    public void Pending_writes_are_told_apart_however_many_came_before()
    {
        static string Ledger(int durable, params long[] lastIndexes)
        {
            var ledger = new WriteLedger(0);
            Array.ForEach(lastIndexes, index => ledger.Issue(index, 0));
            ledger.Persisted(durable);
            var copy = new WriteLedger(9);
            copy.Issue(10, 0);
            copy.CopyFrom(ledger);
            return Same(ledger.Describe, copy.Describe);
        }

        AssertDistinct([Ledger(0), Ledger(1, 1), Ledger(0, 1), Ledger(0, 1, 2), Ledger(0, 1, 3)]);
        Assert.Equal(Ledger(1, 2, 3), Ledger(2, 1, 2, 3));
    }

    [Fact]
    public void Logs_are_told_apart()
    {
        LogTrail[] all =
        [
            Trail(1, 1, 2), Trail(1, 2, 2), Trail(0, 0, 1, 1), Trail(0, 0, 1, 1, 1), Trail(0, 0, 1, 1, 2), Trail(0, 0, 1, 2, 2), Trail(0, 0, 1, 1, 3),
            .. Variants(() => Trail(0, 0, 4, 4, 4), one => one.Compact(1), one => one.Compact(2)),
            Configured(0, 0), Configured(0, 4), Configured(4, 0), Configured(0, 5),
        ];
        AssertDistinct(all.Select(static trail =>
        {
            LogTrail copy = Trail(7, 7, 8);
            copy.CopyFrom(trail);
            return Same(trail.Describe, copy.Describe);
        }));

        static LogTrail Configured(params int[] voters)
        {
            LogTrail trail = Trail(0, 0);
            Array.ForEach(voters, count => trail.Append(5, 1, count == 0 ? null : Voters(count)));
            return trail;
        }
    }

    [Theory]
    [InlineData(new long[] { 1, 1, 3, 3 }, new long[] { 1, 2, 3, 3 })]
    [InlineData(new long[] { 1, 1, 3 }, new long[] { 3, 3, 3 })]
    public void Compacted_terms_make_no_difference(long[] terms, long[] otherTerms)
    {
        LogTrail[] both = [Trail(0, 0, terms), Trail(0, 0, otherTerms)];
        Array.ForEach(both, static trail => trail.Compact(3));
        Same(both[0].Describe, both[1].Describe);
    }

    [Fact]
    public void Members_are_told_apart()
    {
        RaftStart start = StartWith(3, new HardState(2, MemberId.None), 1);
        var heartbeat = new Heartbeat(M(2), Self, 2, 1, 0);
        var append = new AppendRequest(M(2), Self, 3, new LogPosition(1, 1), 2, 0) { Entries = [new Entry(2, 3, EntryKind.NoOp, default)] };
        CoreHarness After(RaftStart from, params Message[] messages)
        {
            var node = new CoreHarness(options: DefaultOptions with { CheckQuorum = true }, start: from);
            Array.ForEach(messages, message => node.Receive(message));
            return node;
        }

        CoreHarness asking = new(options: DefaultOptions with { PreVote = true }, start: start with { HardState = new HardState(3, Self) });
        asking.TimeOut();
        CoreHarness campaigning = After(start);
        campaigning.TimeOut();
        campaigning.Persist();
        RaftStart later = start with { HardState = new HardState(3, MemberId.None) };
        CoreHarness[] all =
        [
            asking, campaigning, After(start), After(later), new(options: DefaultOptions with { Id = M(2) }, start: start),
            After(start with { HardState = new HardState(2, M(2)) }), After(start with { CommittedIndex = 1 }), After(start with { LostThroughTerm = 0 }),
            After(StartWith(3, start.HardState, 2)), After(start, heartbeat with { Copied = 1 }), After(start, heartbeat with { From = M(3) }),
            After(start, append),
            .. Variants(() => After(later, append), one => one.Persist()),
            .. Variants(() => After(start, heartbeat), one => one.Wait(100)),
            .. Variants(() => MemberOf(Voters(3).WithPriority(Self, 0), null, 1), one => one.TimeOut(), one => one.AskForVote(M(2), 2, preVote: true)),
        ];
        AssertDistinct(all.Select(static node => Same(node.Core.Describe, node.Core.Fork().Describe)));
    }

    [Fact]
    public void A_member_that_may_lead_does_not_remember_who_granted_an_earlier_pre_vote()
    {
        CoreHarness[] both = [new(options: DefaultOptions with { PreVote = true }), new()];
        Array.ForEach(both, static node => node.TimeOut());
        both[0].Receive(new VoteReply(M(2), Self, 1, Granted: true, PreVote: true));
        Same(both[0].Core.Describe, both[1].Core.Describe);
    }

    [Fact]
    public void Without_witnesses_the_number_of_quorum_checks_makes_no_difference()
    {
        CoreHarness[] both = [LeaderOf(Voters(3)), LeaderOf(Voters(3))];
        Array.ForEach(both, static node => node.Wait(100));
        both[0].Wait(100);
        both[1].Wait(10);
        Same(both[0].Core.Describe, both[1].Core.Describe);
    }

    [Theory]
    [InlineData(10, null)]
    [InlineData(null, 100)]
    public void A_state_that_depends_on_times_is_not_described(int? driftMs, int? stallMs)
    {
        var node = new CoreHarness(options: DefaultOptions with { CheckQuorum = true, LeaseClockDriftBoundMs = driftMs, StallBoundMs = stallMs });
        Assert.Throws<InvalidOperationException>(() => node.Core.Describe(new StateWriter()));
    }

    [Fact]
    public void Renamed_members_are_described_in_their_new_order()
    {
        var writer = new StateWriter();
        writer.Number(9);
        writer.Reset(static member => new MemberId(10 - member.Value));
        writer.Members([M(1), M(2)]);
        writer.Member(MemberId.None);
        Assert.Equal([2, 8, 9, 0], writer.Numbers);
    }

    [Fact]
    public void The_hash_depends_on_every_number_and_its_place()
    {
        long[][] all = [[], [0], [0, 0], [0, 1], [1, 0], [1, 1]];
        Assert.Distinct(all.Select(static numbers =>
        {
            var writer = new StateWriter();
            Array.ForEach(numbers, writer.Number);
            return writer.Hash();
        }));
        Assert.Equal(new SplitMix64(7).Next(), StateWriter.Mix(7));
    }

    private static Progress Follower(int member) => new(M(member), false, 9, DefaultOptions);

    private static Progress Streaming(params (long Last, long Bytes)[] appends)
    {
        Progress progress = Follower(2);
        progress.Replicate();
        Array.ForEach(appends, append => progress.Sent(append.Last, append.Bytes));
        return progress;
    }

    private static LogTrail Trail(long baseIndex, long baseTerm, params long[] terms)
    {
        var trail = new LogTrail(new SnapshotPoint(new LogPosition(baseIndex, baseTerm), Voters(3)));
        Array.ForEach(terms, term => trail.Append(term, 1, null));
        return trail;
    }

    /// <summary>A state as it is made, and one for each change.</summary>
    private static IEnumerable<T> Variants<T>(Func<T> make, params Action<T>[] changes)
    {
        yield return make();
        foreach (Action<T> change in changes)
        {
            T state = make();
            change(state);
            yield return state;
        }
    }

    private static string Text(Action<StateWriter> describe)
    {
        var writer = new StateWriter();
        describe(writer);
        return string.Concat(writer.Numbers.Select(static number => $"{number},"));
    }

    private static string Same(Action<StateWriter> one, Action<StateWriter> other)
    {
        Assert.Equal(Text(one), Text(other));
        return Text(one);
    }

    private static void AssertRoles(params RoleState[] roles) =>
        AssertDistinct(roles.Select(static role => Same(role.Describe, role.Fork(DefaultOptions).Describe)));

    /// <summary>Descriptions are joined without separators, so none may even begin with another.</summary>
    private static void AssertDistinct(IEnumerable<string> descriptions)
    {
        string[] all = [.. descriptions];
        Assert.All(all, one => Assert.Single(all, other => other.StartsWith(one, StringComparison.Ordinal)));
    }
}
