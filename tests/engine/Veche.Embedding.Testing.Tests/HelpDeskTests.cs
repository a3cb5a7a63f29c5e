namespace Veche.Embedding.Testing.Tests;

/// <summary>Each bug of the help desk is found with the default settings, and gets its own cause.</summary>
public sealed class HelpDeskTests
{
    /// <summary>The tests of one class run in turn, so no other help desk sees the static cache change.</summary>
    [Theory]
    [InlineData(Bug.ReadsOnce, "call ReadExactly")]
    [InlineData(Bug.SavesMilliseconds, "ticks of 100 ns")]
    [InlineData(Bug.ParsesInCurrentCulture, "depends on the current culture")]
    [InlineData(Bug.StaticCache, "the static field First")]
    [InlineData(Bug.CommandLosesData, "IsUrgent is false, expected true")]
    [InlineData(Bug.ResultLosesData, "Note is null, expected \"no such ticket\"")]
    [InlineData(Bug.ForgetsRareField, "].IsEscalated is false, expected true", Traits = ["Category", "Slow"])]
    [InlineData(Bug.LoadKeepsOldTickets, "Load does not replace the old state")]
    [InlineData(Bug.FreezeSharesTickets, "must hold a copy")]
    [InlineData(Bug.LoadLosesComparer, "comparer")]
    [InlineData(Bug.LoadCopiesTickets, "several copies of an object", Traits = ["Category", "Slow"])]
    [InlineData(Bug.QueryChangesState, "A read changes the state")]
    [InlineData(Bug.DependsOnThread, "depends on the thread")]
    [InlineData(Bug.SplitsTitleAtLineBreak, "].Title is \"line")]
    public void A_planted_bug_is_found_and_explained(Bug bug, string says)
    {
        SimulationFailedException failed = Assert.Throws<SimulationFailedException>(() => HelpDesk.Simulate(bug).Run());
        TestContext.Current.TestOutputHelper!.WriteLine($"{bug}: {failed.Message}");
        Assert.True(failed.Message.Contains(says, StringComparison.Ordinal) && !failed.Message.Contains("_labels", StringComparison.Ordinal), failed.Message);
    }

    [Fact]
    public void The_correct_help_desk_passes() => Assert.Equal(["_labels"], HelpDesk.Simulate(Bug.None).Run(seeds: 10).UnsavedFields);

    [Fact]
    [Trait("Category", "Slow")]
    public void The_correct_help_desk_passes_with_the_default_settings() => Assert.Equal(200, HelpDesk.Simulate(Bug.None).Run().Clusters);
}
