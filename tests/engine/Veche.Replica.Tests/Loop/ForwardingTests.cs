using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>Commands on their way from a follower to the leader. None may run twice.</summary>
public sealed class ForwardingTests
{
    [Theory]
    [InlineData(40, "2 2 2")]
    [InlineData(41, "3 3")]
    [InlineData(80, "4 2")]
    public void A_forward_ends_when_it_has_the_bytes_of_a_write(int maxBytes, string expected)
    {
        Submission[] commands = Commands(6);
        List<ForwardedCommands> sent = Sent<ForwardedCommands>(Following(Defaults with { MaxBytesPerWrite = maxBytes }).Submit(commands));
        Assert.Equal(expected, string.Join(' ', sent.Select(static forward => forward.Commands.Count)));
        Assert.Equal(commands.Select(static command => command.Data), sent.SelectMany(static forward => forward.Commands));
        Assert.All(sent, static (forward, i) => Assert.Equal((Epoch + 1 + i, 1L), (forward.Number, forward.Term)));
    }

    [Fact]
    public void Each_rule_travels_beside_its_command()
    {
        AckRule rule = AckRule.All(AckStage.Durable);
        Submission[] commands = Commands(5);
        commands[2] = Command(3, rule);
        List<ForwardedCommands> sent = Sent<ForwardedCommands>(Following(Defaults with { MaxBytesPerWrite = 80 }).Submit(commands));
        AckRule?[] expected = [null, null, rule, null];
        Assert.Equal(expected, sent[0].Rules);
        Assert.Null(sent[1].Rules);
    }

    [Fact]
    public void A_repeated_or_overtaken_forward_is_ignored()
    {
        ScriptedReplica leader = Leading(Defaults with { MaxProposalWritesInFlight = 9 });
        Assert.Equal(2, Assert.Single(leader.Forwarded(Second, 5, [1, 2]).Writes).Entries.Count);
        Assert.Empty(leader.Forwarded(Second, 5, [1, 2]).Sends);
        Assert.Empty(leader.Forwarded(Second, 4, [3]).Sends);
        Assert.Single(leader.Forwarded(Third, 0, [1]).Writes);
        Assert.Single(leader.Forwarded(Second, 6, [4]).Writes);
    }

    [Fact]
    public void Only_commands_with_the_senders_header_are_proposed()
    {
        ReadOnlyMemory<byte> own = CommandHeader.Wrap(Second, 1, []);
        var forward = new ForwardedCommands(1, 2, [own[..^1], CommandHeader.Wrap(Third, 1, []), own]);
        Assert.Equal(own, Assert.Single(Assert.Single(Leading().Receive(PeerMessage.Of(Second, Self, forward)).Writes).Entries).Data);
    }

    [Fact]
    public void A_forward_for_another_member_is_ignored() =>
        Assert.Empty(Leading().Receive(PeerMessage.Of(Second, Third, new ForwardedCommands(1, 2, [CommandHeader.Wrap(Second, 1, [])]))).Writes);

    [Fact]
    public void A_member_that_does_not_lead_says_so_even_with_a_full_queue()
    {
        var member = new ScriptedReplica(Defaults with { MaxWaitingCommands = 1 });
        member.Receive(new HeartbeatReply(Second, Self, 2, 0));
        member.Submit(Command(1));
        RefusedCommands refused = Assert.Single(Sent<RefusedCommands>(member.Forwarded(Third, 1, [7, 8])));
        Assert.Equal((Epoch + 1, false), (refused.Number, refused.TooBusy));
        Assert.Equal([7L, 8L], refused.Sequences);
    }

    [Fact]
    public void A_deposed_leader_returns_forwarded_commands_to_their_sender()
    {
        ScriptedReplica leader = Leading();
        leader.Submit(Command(1));
        leader.Forwarded(Third, 1, [7]);
        PeerMessage sent = Assert.Single(leader.HearNextTerm().Sends);
        var refused = Assert.IsType<RefusedCommands>(sent.Body);
        Assert.Equal((Third, 7L, false), (sent.To, refused.Sequences.Single(), refused.TooBusy));
    }

    [Fact]
    public void A_forwarded_command_waits_seven_seconds_for_the_log()
    {
        ScriptedReplica leader = Leading(Defaults with { Raft = Defaults.Raft with { CheckQuorum = false } });
        leader.Submit(Command(1));
        leader.NowNs = 1;
        leader.Forwarded(Third, 1, [7]);
        Assert.Empty(Sent<RefusedCommands>(leader.TickAt(7000 * Ms)));
        Assert.Single(Sent<RefusedCommands>(leader.TickAt((7000 * Ms) + 1)));
    }

    [Theory]
    [InlineData(4, 0)]
    [InlineData(6, 2)]
    [InlineData(0, 2)]
    public void A_refusal_counts_when_it_is_newer_or_made_here(long number, int freed)
    {
        ScriptedReplica follower = Following();
        Refuse(follower, 5);
        follower.NowNs += 100 * Ms;
        follower.Submit(Command(7), Command(8));
        Assert.Equal(freed, Refuse(follower, number).Refused.Count);
        Assert.Empty(Refuse(follower, 5).Refused);
    }

    [Theory]
    [InlineData(true, SubmissionRefusal.TooBusy, 1)]
    [InlineData(false, SubmissionRefusal.NotLeading, 0)]
    internal void Only_a_member_that_denies_leading_pauses_forwards(bool tooBusy, SubmissionRefusal reason, int forwards)
    {
        ScriptedReplica follower = Following();
        Assert.Equal([new RefusedSubmission(7, reason), new RefusedSubmission(8, reason)], Refuse(follower, 1, tooBusy).Refused);
        Assert.Equal(forwards, follower.Submit(Command(7)).Sends.Count);
    }

    [Fact]
    public void The_pause_ends_after_a_heartbeat_interval_or_with_a_new_leader()
    {
        Assert.Equal(105 * Ms, Paused().TickAt((105 * Ms) - 1).DeadlineNs);
        Assert.Single(Sent<ForwardedCommands>(Paused().TickAt(105 * Ms)));
        Assert.Single(Sent<ForwardedCommands>(Paused().Step(new ReplicaInput.Resend())));
        Assert.Single(Sent<ForwardedCommands>(Paused().HearNextTerm()));

        static ScriptedReplica Paused()
        {
            ScriptedReplica follower = Following();
            follower.NowNs = 5 * Ms;
            Refuse(follower, 1);
            follower.Submit(Command(7));
            return follower;
        }
    }

    [Fact]
    public void A_pause_that_is_over_is_no_deadline()
    {
        var member = new ScriptedReplica();
        Refuse(member, 1);
        member.Submit(Command(7) with { DeadlineNs = 500 * Ms });
        Assert.Equal(500 * Ms, member.TickAt(100 * Ms).DeadlineNs);
    }

    [Fact]
    public void A_leader_does_not_wake_for_the_end_of_a_pause()
    {
        ScriptedReplica leader = Leading(Defaults with { MaxCommandsPerWrite = 1 });
        leader.NowNs = 50 * Ms;
        Refuse(leader, 1);
        leader.Submit(Commands(2));
        Assert.Equal(200 * Ms, leader.TickAt(100 * Ms).DeadlineNs);
    }

    private static ReplicaOutput Refuse(ScriptedReplica member, long number, bool tooBusy = false) =>
        member.Receive(PeerMessage.Of(Second, Self, new RefusedCommands(number, [7, 8], tooBusy)));
}
