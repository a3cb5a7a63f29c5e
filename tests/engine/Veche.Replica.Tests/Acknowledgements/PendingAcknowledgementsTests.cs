using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Acknowledgements;

/// <summary>Entries wait in one queue for each rule, and both rules and queues are bounded.</summary>
public sealed class PendingAcknowledgementsTests
{
    [Fact]
    public void When_it_is_full_the_oldest_of_the_same_rule_is_forgotten()
    {
        var pending = new PendingAcknowledgements(maxCount: 3);
        int[] members = [1, 2, 2, 2, 3];
        foreach ((int index, int count) in members.Index())
        {
            Add(pending, AckRule.Members(count, AckStage.Durable), index + 1);
        }

        Assert.Equal(3, pending.Count);
        Assert.Equal([1L, 3L, 4L], Take(pending, 9));
        Assert.Equal(0, pending.Count);
    }

    [Fact]
    public void Only_rules_with_waiting_entries_ask_for_reports_and_are_looked_at()
    {
        var pending = new PendingAcknowledgements(maxCount: 9);
        Add(pending, AckRule.All(AckStage.Received), 1);
        Add(pending, AckRule.All(AckStage.Applied), 2);
        Assert.Equal(AppendReports.Received | AppendReports.Applied, pending.Wanted);
        Assert.Equal([1L], Take(pending, 1));
        Assert.Equal(AppendReports.Applied, pending.Wanted);
        pending.TakeReached(static rule => rule.Stage == AckStage.Applied ? 0 : throw new InvalidOperationException("No entry waits for this rule."), []);
        pending.Clear();
        Assert.Equal((0, AppendReports.None), (pending.Count, pending.Wanted));
    }

    [Fact]
    public void Many_rules_lose_no_waiting_entry()
    {
        var pending = new PendingAcknowledgements(maxCount: 99);
        List<long> taken = [];
        for (int index = 1; index <= 60; index++)
        {
            Add(pending, AckRule.Members(index, AckStage.Durable), index);
            taken.AddRange(Take(pending, index - 5));
        }

        Assert.Equal(Enumerable.Range(1, 55).Select(static index => (long)index), taken);
    }

    [Fact]
    public void Rules_that_differ_in_any_part_are_different_rules()
    {
        AckRule[] rules =
        [
            AckRule.Leader(AckStage.Durable),
            AckRule.All(AckStage.Durable),
            AckRule.Members(1, AckStage.Durable),
            AckRule.Members(2, AckStage.Durable),
            AckRule.OfGroups(1, [[Self]], AckStage.Durable),
            AckRule.OfGroups(1, [[Self], [Second]], AckStage.Durable),
        ];
        Assert.All(rules, rule => Assert.Single(rules, other => rule.Equals(other)));
        Assert.False(rules[0].Equals(null));
    }

    [Theory]
    [InlineData(256, 256, 1, true)]
    [InlineData(1, 257, 0, false)]
    [InlineData(1, 2, 129, false)]
    [InlineData(0, 1, 1, false)]
    public void A_rule_has_at_most_256_groups_and_members(int count, int groups, int membersEach, bool isValid)
    {
        MemberId[][] all = [.. Enumerable.Repeat(Enumerable.Repeat(Self, membersEach).ToArray(), groups)];
        Assert.Equal(isValid ? null : typeof(ArgumentException), Record.Exception(() => AckRule.OfGroups(count, all, AckStage.Durable))?.GetType());
    }

    private static void Add(PendingAcknowledgements pending, AckRule rule, long index) => pending.Add(rule, new PendingAcknowledgement(index, Self, index));

    private static List<long> Take(PendingAcknowledgements pending, long reached)
    {
        List<PendingAcknowledgement> taken = [];
        pending.TakeReached(_ => reached, taken);
        return [.. taken.Select(static entry => entry.Index)];
    }
}
