using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Loop;

/// <summary>A follower has forwarded the commands 1 to 3 in term 1. It may submit one again only when that can never commit.</summary>
public sealed class LostCommandTests
{
    [Fact]
    public void A_later_term_shows_what_is_lost_once_it_has_committed()
    {
        ScriptedReplica member = Forwarding();
        Assert.Empty(Commit(member, Self, 1));
        Assert.Empty(Commit(member, Third, 2));
        Assert.Empty(member.HearNextTerm().Lost);
        Assert.Equal([new(2, 2), new(3, 2)], Commit(member, Third, 3));
    }

    [Fact]
    public void Entries_of_the_old_term_show_nothing_although_a_new_leader_commits_them()
    {
        ScriptedReplica member = Forwarding();
        member.Append(through: 1);
        member.HearNextTerm();
        member.Persist();
        Assert.Empty(member.Hear(commit: 1).Lost);
    }

    [Fact]
    public void A_later_command_shows_it_in_the_same_term() => Assert.Equal([new(1, 1)], Commit(Forwarding(), Self, 2));

    [Fact]
    public void A_snapshot_may_hold_what_was_sent_before_it()
    {
        ScriptedReplica member = Forwarding();
        member.Snapshot(9);
        member.Persist();
        Assert.Empty(member.Step(new ReplicaInput.Installed(Point(9))).Lost);
        member.Submit(Command(4));
        member.HearNextTerm();
        Assert.Equal([new(1, null), new(2, null), new(3, null), new(4, 2)], Commit(member, Third, 1));
    }

    [Fact]
    public void Of_a_refusal_and_a_loss_only_the_first_counts()
    {
        ScriptedReplica member = Forwarding();
        Assert.Single(Refuse(member, Second, 1));
        member.HearNextTerm();
        Assert.Equal([new(2, 2), new(3, 2)], Commit(member, Third, 1));
        member.Submit(Command(2), Command(4));
        Assert.Empty(Refuse(member, Second, 2));
        Assert.Empty(Refuse(member, Second, 3));
        Assert.Single(Refuse(member, Second, 4));
    }

    /// <summary>The host reports an unsent forward in a later turn, and a sync may finish before that.</summary>
    [Fact]
    public void A_forward_that_never_left_is_not_retried_again_after_it_was_found_lost()
    {
        ScriptedReplica member = Forwarding();
        PeerMessage neverLeft = PeerMessage.Of(Second, Self, new RefusedCommands(0, [1], TooBusy: false));
        member.HearNextTerm();
        Assert.Contains(new LostSubmission(1, 2), Commit(member, Third, 1));
        Assert.Empty(member.Receive(neverLeft).Refused);

        member.NowNs += 500 * Ms;
        Assert.Single(Sent<ForwardedCommands>(member.Submit(Command(1))));
        Assert.Single(member.Receive(neverLeft).Refused);
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 0)]
    public void What_a_broken_connection_has_lost_under_a_living_leader_is_unknown(bool isBroken, int unknown)
    {
        ScriptedReplica member = Forwarding();
        member.Step(new ReplicaInput.Unreachable(isBroken ? Second : Third));
        Assert.Empty(member.Hear().Lost);
        member.NowNs += 1000 * Ms;
        Assert.Equal(new long?[unknown], member.Hear().Lost.Select(static lost => lost.RetryFromTerm));
    }

    [Fact]
    public void A_broken_connection_does_not_hide_what_a_later_term_will_show()
    {
        ScriptedReplica member = Forwarding();
        member.Step(new ReplicaInput.Unreachable(Second));
        member.NowNs += 1000 * Ms;
        Assert.Empty(member.HearNextTerm().Lost);
        Assert.Empty(member.Hear().Lost);
        Assert.Equal([new(1, 2), new(2, 2), new(3, 2)], Commit(member, Third, 1));
    }

    [Fact]
    public void A_leader_appends_a_forward_only_in_the_term_that_it_names()
    {
        ScriptedReplica leader = Leader();
        leader.Submit(Command(1));
        leader.Forwarded(Third, 1, [7]);
        Assert.Single(Sent<RefusedCommands>(leader.Receive(new HeartbeatReply(Second, Self, 3, 0))));
        leader.Elect();
        ReplicaOutput late = leader.Receive(PeerMessage.Of(Third, Self, new ForwardedCommands(2, 2, [CommandHeader.Wrap(Third, 8, [])])));
        Assert.Single(Sent<RefusedCommands>(late));
        Assert.Equal(3, leader.Core.LastPosition.Index);
    }

    [Fact]
    public void A_deposed_leader_finds_its_own_command_lost()
    {
        ScriptedReplica leader = Leader();
        leader.Submit(Command(1));
        leader.Receive(new AppendRequest(Second, Self, 3, new LogPosition(1, 2), 2, 2) { Entries = EntriesOf(2, 2, term: 3) });
        Assert.Equal([new(1, 3)], leader.Persist().Lost);
    }

    private static ScriptedReplica Leader()
    {
        var leader = new ScriptedReplica(Defaults) { NowNs = 1000 * Ms };
        leader.Elect();
        leader.Commit();
        leader.Applied(1);
        return leader;
    }

    private static ScriptedReplica Forwarding()
    {
        ScriptedReplica member = Following(Defaults);
        member.Submit(Commands(3));
        return member;
    }

    private static List<LostSubmission> Commit(ScriptedReplica member, MemberId origin, long sequence)
    {
        long index = member.Core.LastPosition.Index + 1;
        var entry = new Entry(index, member.Core.Term, EntryKind.Command, CommandHeader.Wrap(origin, sequence, []));
        Assert.Empty(member.Receive(new AppendRequest(Second, Self, entry.Term, member.Core.LastPosition, index, 0) { Entries = [entry] }).Lost);
        Assert.Empty(member.Persist().Lost);
        return [.. member.Hear(commit: index).Lost, .. member.Applied(index).Lost];
    }

    private static List<RefusedSubmission> Refuse(ScriptedReplica member, MemberId from, long sequence) =>
        member.Receive(PeerMessage.Of(from, Self, new RefusedCommands(sequence, [sequence], TooBusy: false))).Refused;
}
