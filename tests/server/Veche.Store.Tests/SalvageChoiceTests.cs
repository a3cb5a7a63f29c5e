using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Store.Backups;

namespace Veche.Store.Tests;

public sealed class SalvageChoiceTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_longer_store_replaces_another_history_silently_only_with_its_lineage(bool hasLineage, int warnings)
    {
        Lineage shorter = Lineage.Empty.Append(new LogPosition(1, 2), runId: 7);
        Lineage longer = hasLineage ? shorter.Append(new LogPosition(20, 3), runId: 9) : Lineage.Empty.EndingAt(new LogPosition(30, 3));
        var choice = new SalvageChoice(chosen: null);
        choice.Add("m1", new History(shorter, 10), new TermRevisions(), static () => Assert.Fail("m1 is left out"));
        choice.Add("m2", new History(longer, 30), new TermRevisions(), static () => Assert.Fail("m2 is left out"));
        Assert.Equal(warnings, choice.Run().Count);
    }
}
