using Microsoft.Extensions.Time.Testing;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting.Tests;

/// <summary>The reads of a follower on one thread, with the test as its leader.</summary>
public sealed class ReadRoundsTests
{
    private const int NeverMs = 600_000;
    private static readonly MemberId Leader = new(1);
    private static readonly MemberId Self = new(2);

    private readonly FakeTimeProvider _time = new();
    private readonly MemberClock _clock;
    private readonly ReadRounds _rounds;
    private readonly ReplicaOutput _output = new();
    private readonly List<ReadIndexRequest> _sent = [];
    private readonly Veche.Replica.Replica _replica = new(
        new ReplicaOptions { Raft = new RaftOptions { Id = Self, Seed = 1, ElectionTimeoutMs = NeverMs }, ReadRetryMs = NeverMs },
        new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, Configuration.Of([Leader, Self])), HardState = new HardState(1, Leader) },
        LogPosition.Zero,
        forwardEpoch: 1,
        nowNs: 0);

    public ReadRoundsTests()
    {
        _clock = new MemberClock(_time);
        _rounds = new ReadRounds(_clock);
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(1, 21)]
    [InlineData(5, 64)]
    public void While_the_leader_has_not_answered_further_questions_leave_at_a_pace_and_up_to_a_limit(int apartMs, int questions)
    {
        Turn(new Heartbeat(Leader, Self, 1, 0, 1));
        for (int i = 0; i < 100; i++)
        {
            int before = _sent.Count;
            bool wakesLoop = _rounds.Add(ReadWaiter.Rent(long.MaxValue), new ReadBarrier());
            Turn(null);
            Assert.Equal(wakesLoop, _sent.Count > before);
            _time.Advance(TimeSpan.FromMilliseconds(apartMs));
        }

        Assert.Equal(questions, _sent.Count);
    }

    [Theory]
    [InlineData(60, true)]
    [InlineData(1, false)]
    public void Far_from_the_leader_the_last_read_of_a_burst_leaves_at_the_pace_and_not_after_a_round_trip(int roundTripMs, bool setsAlarm)
    {
        bool Add() => _rounds.Add(ReadWaiter.Rent(long.MaxValue), new ReadBarrier());
        Turn(new Heartbeat(Leader, Self, 1, 0, 1));
        Add();
        Turn(null);
        _time.Advance(TimeSpan.FromMilliseconds(roundTripMs));
        Turn(new ReadIndexReply(Leader, Self, 1, _sent[0].ReadId, 0, Refused: false));
        for (int i = 0; i < 2; i++)
        {
            Add();
            Turn(null);
        }

        Assert.Equal(setsAlarm, Add());
        _rounds.Begin(_replica, _output);
        Assert.Equal(setsAlarm, _output.DeadlineNs == _clock.NowNs + 5_000_000);
    }

    /// <summary>Arrivals, turns and the leader's replies in random order.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_read_is_served_only_by_a_question_that_left_after_it_and_allows_no_more_than_it(int seed)
    {
        var random = new Random(seed);
        List<(ValueTask<long> Read, int SentBefore, bool AllowLease)> waiting = [];
        HashSet<ReadIndexRequest> replied = [];
        Turn(new Heartbeat(Leader, Self, 1, 0, 1));
        for (int step = 0; step < 500 || waiting.Count > 0; step++)
        {
            Assert.True(step < 1000, $"{waiting.Count} reads are never served");
            ReadIndexRequest? reply = null;
            _time.Advance(TimeSpan.FromMilliseconds(random.Next(3)));
            if (step < 500 && random.Next(2) == 0)
            {
                var barrier = new ReadBarrier(AllowLease: random.Next(3) == 0, MaxEntriesBehind: random.Next(2));
                var waiter = ReadWaiter.Rent(long.MaxValue);
                waiting.Add((waiter.Task, _sent.Count, barrier.AllowLease));
                _rounds.Add(waiter, barrier);
            }
            else
            {
                reply = _sent.Except(replied).OrderBy(_ => random.Next()).FirstOrDefault();
                Turn(reply is not null && replied.Add(reply) ? new ReadIndexReply(Leader, Self, 1, reply.ReadId, 0, Refused: false) : null);
            }

            foreach ((_, int sentBefore, bool allowLease) in waiting.Where(static one => one.Read.IsCompleted))
            {
                Assert.NotNull(reply);
                Assert.True(_sent.IndexOf(reply) >= sentBefore, $"step {step}: a read was served by a question that had left before it arrived");
                Assert.True(allowLease || !reply.AllowLease, $"step {step}: a read was served by a lease that it did not allow");
            }

            waiting.RemoveAll(static one => one.Read.IsCompleted);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public void Reads_of_all_kinds_are_served_exactly_when_the_state_is_no_further_behind_than_each_allows(long behind)
    {
        ReadBarrier[] kinds = [default, new(AllowLease: true), new(MaxEntriesBehind: 3), new(MaxEntriesBehind: long.MaxValue)];
        List<(ReadBarrier Kind, ReadWaiter Waiter)> reads = [.. kinds.Concat(kinds).Select(static kind => (kind, ReadWaiter.Rent(long.MaxValue)))];
        reads.ForEach(read => _rounds.Add(read.Waiter, read.Kind));
        Turn(new Heartbeat(Leader, Self, 1, 0, 1));
        _sent.ToList().ForEach(question => Turn(new ReadIndexReply(Leader, Self, 1, question.ReadId, behind, Refused: false)));
        Assert.All(reads, read => Assert.Equal(behind <= read.Kind.MaxEntriesBehind, read.Waiter.Task.IsCompleted));
        Assert.Equal(behind > 0, _rounds.AnyWaiting);
    }

    private void Turn(Message? received)
    {
        if (received is not null)
        {
            _replica.Step(new ReplicaInput.Received(PeerMessage.Of(received)), _clock.NowNs, _output);
        }

        _rounds.Begin(_replica, _output);
        _sent.AddRange(_output.Sends.Select(static message => message.Body).OfType<ReadIndexRequest>());
        _rounds.Complete(_output.ReadyReads, _replica.Applied.Index);
        _output.Clear();
    }
}
