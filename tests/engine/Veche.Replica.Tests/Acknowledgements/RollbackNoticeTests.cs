using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Acknowledgements;

/// <summary>What the notice of a rollback says about each entry.</summary>
public sealed class RollbackNoticeTests
{
    /// <summary>The snapshot is at index 5 of term 2.</summary>
    [Theory]
    [InlineData(5, 1, true, false)]
    [InlineData(6, 1, true, true)]
    [InlineData(5, 2, false, false)]
    [InlineData(6, 2, true, true)]
    [InlineData(5, 3, true, true)]
    public void An_entry_past_a_snapshots_index_or_term_is_certainly_lost(long index, long term, bool isIncluded, bool isCertain)
    {
        var rollback = new Rollback(1, 1, 9, new LogPosition(5, 2)) { Acknowledged = new HashSet<long>(), LedTerms = new HashSet<long>() };
        var entry = new LogPosition(index, term);
        Assert.Equal((isIncluded, isCertain), (rollback.Includes(entry), rollback.IsCertain(entry)));
    }

    [Fact]
    public void A_snapshot_rolls_back_only_uncommitted_entries_even_as_the_first_write()
    {
        Assert.Empty(Following(start: LogOf(5), applied: 5).Snapshot(9).Rollbacks);
        ReplicaOutput output = Following(start: LogOf(5), applied: 3).Snapshot(9);
        Rollback rollback = Assert.Single(output.Rollbacks);
        Assert.Equal((output.Writes[0].WriteId, 4L, 5L, At(9)), (rollback.WriteId, rollback.FirstIndex, rollback.LastIndex, rollback.Snapshot!.Value));
    }

    [Fact]
    public void An_acknowledgement_does_not_pass_to_the_next_entry_at_its_index()
    {
        ScriptedReplica member = Leading();
        member.Submit(Command(1, AckRule.Leader(AckStage.Received)));
        Assert.Equal(2, Assert.Single(OverwriteLast(member).Acknowledged));
        Assert.Empty(OverwriteLast(member).Acknowledged);
    }

    [Fact]
    public void Terms_that_this_process_led_are_forgotten_once_a_later_one_is_committed()
    {
        ScriptedReplica member = Leading();
        LeadAgain();
        LeadAgain();
        member.Commit();
        LeadAgain();
        Assert.Equal([6L, 8L], OverwriteLast(member).LedTerms.Order());

        void LeadAgain()
        {
            member.HearNextTerm();
            member.Elect();
        }
    }

    private static Rollback OverwriteLast(ScriptedReplica member)
    {
        (long last, long term) = (member.Core.LastPosition.Index, member.Core.Term + 1);
        var previous = new LogPosition(last - 1, member.Core.TermAt(last - 1));
        return Assert.Single(member.Receive(new AppendRequest(Second, Self, term, previous, last, 0) { Entries = EntriesOf(last, last, term) }).Rollbacks);
    }
}
