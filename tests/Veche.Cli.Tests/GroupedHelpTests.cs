using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests;

public sealed class GroupedHelpTests
{
    [Theory]
    [InlineData("--help", 0)]
    [InlineData("-h", 0)]
    [InlineData("", 2)]
    public async Task The_help_begins_with_dev_serve_and_status_and_lists_each_command_once(string line, int code)
    {
        Ended ended = await Run.CommandAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        string[] listed = [.. ended.Output.Split('\n').Where(static row => row is [' ', ' ', not ' ', ..]).Select(static row => row.Split(' ')[2])];

        Assert.Equal(code, ended.Code);
        Assert.Equal(["dev", "serve", "status"], listed[..3]);
        Assert.Equal(
            CommandLine.Create().Subcommands.Where(static command => !command.Hidden).Select(static command => command.Name),
            listed.Order(StringComparer.Ordinal));
        Assert.Matches(@"\nRead and write keys:\r?\n  get +Read a key", ended.Output);
    }

    [Fact]
    public async Task A_command_shows_its_own_help_without_its_required_arguments()
    {
        Ended ended = await Run.CommandAsync("put", "--help");

        Assert.Equal(0, ended.Code);
        Assert.Contains("--lease", ended.Output, StringComparison.Ordinal);
    }
}
