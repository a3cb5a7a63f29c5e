using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>How commands get into a leader's log, and when they are refused.</summary>
public sealed class ProposalTests
{
    [Theory]
    [InlineData(2, 1000, "2 2 1")]
    [InlineData(9, 100, "5")]
    [InlineData(9, 60, "3 2")]
    [InlineData(9, 59, "2 2 1")]
    [InlineData(9, 1, "1 1 1 1 1")]
    public void A_write_is_bounded_in_commands_and_bytes_but_holds_at_least_one(int maxCommands, int maxBytes, string expected)
    {
        ScriptedReplica leader = Leading(Defaults with { MaxCommandsPerWrite = maxCommands, MaxBytesPerWrite = maxBytes, MaxProposalWritesInFlight = 9 });
        Submission[] commands = Commands(5);
        List<LogWrite> writes = leader.Submit(commands).Writes;
        Assert.Equal(expected, string.Join(' ', writes.Select(static write => write.Entries.Count)));
        Assert.Equal(commands.Select(static command => command.Data), writes.SelectMany(static write => write.Entries).Select(static entry => entry.Data));
    }

    [Fact]
    public void Each_durable_write_lets_one_more_begin()
    {
        ScriptedReplica leader = Leading(Defaults with { MaxCommandsPerWrite = 1, MaxProposalWritesInFlight = 2 });
        List<LogWrite> writes = leader.Submit(Commands(9)).Writes;
        Assert.Equal(2, writes.Count);
        Assert.Single(leader.Step(new ReplicaInput.Persisted(writes[0].WriteId)).Writes);
        Assert.Equal(2, leader.Persist().Writes.Count);
        Assert.Equal(4 * 20, leader.Replica.WaitingBytes);
    }

    [Fact]
    public void A_batch_over_the_bound_of_uncommitted_bytes_is_refused_whole()
    {
        ScriptedReplica leader = Leading(Defaults with { Raft = Defaults.Raft with { MaxUncommittedBytes = 110 } });
        leader.Submit(Command(1));
        leader.Submit(Command(2));
        leader.Forwarded(Third, 1, [7]);
        ReplicaOutput output = leader.Persist();
        Assert.Equal(new RefusedSubmission(2, SubmissionRefusal.TooBusy), Assert.Single(output.Refused));
        RefusedCommands refused = Assert.Single(Sent<RefusedCommands>(output));
        Assert.Equal((Epoch + 1, 7L, true), (refused.Number, refused.Sequences.Single(), refused.TooBusy));
        Assert.Equal(0, leader.Replica.WaitingBytes);
    }

    [Fact]
    public void Commands_wait_during_a_transfer_and_go_to_the_next_leader()
    {
        ScriptedReplica leader = Leading();
        leader.Step(new ReplicaInput.Transfer(1, Second));
        Assert.Empty(leader.Submit(Commands(2)).Writes);
        Assert.Equal(2, Assert.Single(Sent<ForwardedCommands>(leader.HearNextTerm())).Commands.Count);
    }

    [Fact]
    public void Own_commands_are_reported_with_their_leaders_term()
    {
        ScriptedReplica member = Leading(Defaults with { MaxProposalWritesInFlight = 9 });
        List<(long, long)> dispatched = [.. member.Submit(Commands(2)).Dispatched, .. member.Forwarded(Third, 1, [7]).Dispatched];
        member.HearNextTerm();
        dispatched.AddRange(member.Submit(Command(5)).Dispatched);
        Assert.Equal([(1, 2), (2, 2), (5, 3)], dispatched);
    }

    [Theory]
    [InlineData(new long[] { 1, 2 }, "3 4 2")]
    [InlineData(new long[] { 1, 3 }, "2 4 2")]
    [InlineData(new long[] { 2, 9 }, "1 3 4 2")]
    public void Withdrawn_commands_leave_the_queue_and_all_others_keep_their_order(long[] withdrawn, string expected)
    {
        ScriptedReplica leader = Leading();
        leader.Submit(Command(8));
        leader.Submit(Commands(4));
        leader.Forwarded(Third, 1, [2]);
        leader.Step(new ReplicaInput.Withdraw([.. withdrawn]));
        IEnumerable<long> appended = Assert.Single(leader.Persist().Writes).Entries
            .Select(static entry => CommandHeader.TryRead(entry.Data, out _, out long sequence, out _) ? sequence : 0);
        Assert.Equal(expected, string.Join(' ', appended));
    }

    [Fact]
    public void A_follower_refuses_a_command_for_the_leader_of_its_term() =>
        Assert.Equal(SubmissionRefusal.LeadershipEnded, Assert.Single(Following().Submit(Command(1) with { OnlyInTerm = 1 }).Refused).Reason);

    [Fact]
    public void Commands_without_a_leader_are_refused_at_their_deadline()
    {
        var member = new ScriptedReplica();
        member.Submit(Command(1) with { DeadlineNs = 50 }, Command(2) with { DeadlineNs = 50 }, Command(3) with { DeadlineNs = 60 });
        Assert.Equal(50, member.TickAt(49).DeadlineNs);
        ReplicaOutput output = member.TickAt(50);
        Assert.Equal([new RefusedSubmission(1, SubmissionRefusal.NoLeader), new RefusedSubmission(2, SubmissionRefusal.NoLeader)], output.Refused);
        Assert.Equal(60, output.DeadlineNs);
    }

    [Fact]
    public void The_queue_is_bounded_in_bytes_but_takes_any_one_command()
    {
        var queue = new CommandQueue(maxCommands: 9, maxBytes: 40);
        Assert.True(queue.HasRoomFor(Command(1, bytes: 41)));
        queue.Add(Self, Command(1) with { OnlyInTerm = 1 });
        Assert.Equal((true, false), (queue.HasRoomFor(Command(2)), queue.HasRoomFor(Command(2, bytes: 21))));
        queue.Add(Self, Command(2));
        Assert.False(queue.IsFull);
        queue.Add(Second, Command(3));
        Assert.Equal((true, 1), (queue.IsFull, queue.BoundToTerms));
        queue.Take();
        Assert.Equal((false, 0), (queue.IsFull, queue.BoundToTerms));
    }
}
