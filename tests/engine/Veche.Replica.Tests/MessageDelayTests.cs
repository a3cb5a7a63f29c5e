using Veche.Raft;

namespace Veche.Replica.Tests;

/// <summary>Counts the one-way message delays of a request. Disks and state machines take no time, and all messages take the same.</summary>
public sealed class MessageDelayTests
{
    private const long DelayNs = 30_000_000;

    private readonly List<PeerMessage> _inFlight = [];
    private readonly List<long> _readyReads = [];
    private Replica[] _members = [];
    private long _nowNs;

    private Replica Leader => _members[0];

    private Replica Follower => _members[1];

    [Theory]
    [InlineData(3, false, 2)]
    [InlineData(3, true, 2)]
    [InlineData(5, false, 4)]
    [InlineData(5, true, 2)]
    public void A_read_takes_one_round_trip_unless_its_follower_and_the_leader_are_no_quorum(int voters, bool atLeader, int delays)
    {
        Elect(voters);

        // A write that is under way does not hold it up.
        Put(Leader);
        Step(atLeader ? Leader : Follower, new ReplicaInput.Read(7));
        Assert.Equal(delays, DelaysUntil(() => _readyReads.Contains(7)));
    }

    [Theory]
    [InlineData(3, false, 2)]
    [InlineData(3, true, 2)]
    [InlineData(5, false, 4)]
    [InlineData(5, true, 2)]
    public void A_put_takes_one_round_trip_unless_its_follower_and_the_leader_are_no_quorum(int voters, bool atLeader, int delays)
    {
        Elect(voters);
        Replica asked = atLeader ? Leader : Follower;
        Put(asked);
        Assert.Equal(delays, DelaysUntil(() => asked.Applied.Index == 2));
    }

    [Fact]
    public void A_read_whose_index_the_next_leader_lacks_is_asked_for_again()
    {
        Elect(3);
        Put(Leader);
        _inFlight.Clear();
        Step(Follower, new ReplicaInput.Read(7));
        Deliver();
        Deliver();
        Assert.Empty(_readyReads);

        Step(Follower, new ReplicaInput.Received(PeerMessage.Of(new Heartbeat(_members[2].Core.Id, Follower.Core.Id, 2, 0, 0))));
        Step(Follower, ReplicaInput.Tick.Instance);
        Assert.Contains(_inFlight, static sent => sent.Body is ReadIndexRequest { Term: 2 });
    }

    private (int Read, int Put) DelaysAtFollower()
    {
        _readyReads.Clear();
        Step(Follower, new ReplicaInput.Read(_nowNs));
        int read = DelaysUntil(() => _readyReads.Count > 0);
        long index = Leader.Core.LastPosition.Index + 1;
        Put(Follower, index);
        int put = DelaysUntil(() => Follower.Applied.Index == index);
        DelaysUntil(() => _inFlight.Count == 0);
        return (read, put);
    }

    private void Elect(int voters)
    {
        var all = Configuration.Of(Enumerable.Range(1, voters).Select(static number => new MemberId((ulong)number)));
        _members = [.. all.Voters.Select(id => new Replica(
            new ReplicaOptions { Raft = new RaftOptions { Id = id, Seed = id.Value } },
            new RaftStart { Base = new SnapshotPoint(LogPosition.Zero, all) },
            LogPosition.Zero,
            forwardEpoch: 0,
            nowNs: 0))];
        Step(Leader, new ReplicaInput.Campaign());
        DelaysUntil(() => _inFlight.Count == 0);

        // The first round of heartbeats shows the leader how far away the others are.
        Step(Leader, new ReplicaInput.Resend());
        DelaysUntil(() => _inFlight.Count == 0);
    }

    private void Put(Replica member, long number = 1) =>
        Step(member, new ReplicaInput.Submit([new Submission(number, long.MaxValue, CommandHeader.Wrap(member.Core.Id, number, []))]));

    private int DelaysUntil(Func<bool> isDone)
    {
        int delays = 0;
        for (; !isDone(); delays++)
        {
            Assert.NotEmpty(_inFlight);
            Deliver();
        }

        return delays;
    }

    private void Deliver()
    {
        _nowNs += DelayNs;
        PeerMessage[] arriving = [.. _inFlight.Where(message => (int)message.To.Value <= _members.Length)];
        _inFlight.Clear();
        Array.ForEach(arriving, message => Step(_members[message.To.Value - 1], new ReplicaInput.Received(message)));
    }

    private void Step(Replica member, ReplicaInput input)
    {
        var output = new ReplicaOutput();
        member.Step(input, _nowNs, output);
        _inFlight.AddRange(output.Sends);
        _readyReads.AddRange(output.ReadyReads);
        if (output.Apply is [.., var last])
        {
            Step(member, new ReplicaInput.Applied(last.Position));
        }

        output.Writes.ForEach(write => Step(member, new ReplicaInput.Persisted(write.WriteId)));
    }
}
