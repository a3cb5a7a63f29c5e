using Veche.Cli.Lab;
using Veche.Cli.Tests.Client;
using Veche.Lab.Comparing;
using Veche.Lab.Systems;

namespace Veche.Cli.Tests.Lab;

/// <summary>A row is called checked only if the real system ran with its settings, on its topology.</summary>
public sealed class CheckedRowsTests
{
    [Fact]
    public void Every_mark_names_a_row_of_the_comparison()
    {
        Assert.NotEmpty(CheckedRows.Marks);
        Assert.Empty(CheckedRows.Marks.Keys.Except(ComparedSystem.Rows(Catalogue.All, detectionMs: null).Select(static row => row.Label)));
    }

    [Theory]
    [InlineData("--only raft", true)]
    [InlineData("--only vr", false, Traits = ["Category", "Slow"])]
    [InlineData("--only raft --servers 5", false, Traits = ["Category", "Slow"])]
    [InlineData("--only raft --data-centres 3", false, Traits = ["Category", "Slow"])]
    [InlineData("--only raft --detection same", false, Traits = ["Category", "Slow"])]
    public async Task The_last_column_says_whether_the_real_system_ran_like_this(string options, bool isChecked)
    {
        Ended ended = await Run.CommandAsync(["lab", "--seeds", "1", "--markdown", .. options.Split(' ')]);
        string[] marks = [.. ended.Output.Split('\n').Where(static line => line.StartsWith("| ", StringComparison.Ordinal)).Skip(1)
            .Select(static line => line.Split('|')[^2].Trim())];
        Assert.NotEmpty(marks);
        Assert.All(marks, mark => Assert.StartsWith(isChecked ? "checked: " : "modelled only", mark, StringComparison.Ordinal));
    }
}
