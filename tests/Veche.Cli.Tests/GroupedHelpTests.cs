using System.CommandLine;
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

    [Fact]
    public void No_line_of_a_description_is_a_paragraph()
    {
        Symbol[] symbols = [.. Symbols(CommandLine.Create(isAsked: true))];
        string[] tooLong = [.. symbols.SelectMany(static symbol => (symbol.Description ?? string.Empty).Split('\n')).Where(static line => line.Length > 160)];

        Assert.Contains(symbols, static symbol => symbol.Name == "--veche-archive");
        Assert.True(tooLong.Length == 0, $"Shorten these, or break them into lines:\n{string.Join('\n', tooLong)}");
    }

    [Fact]
    public async Task Each_scenario_has_a_line_of_its_own() =>
        Assert.Matches(@"\n +calm: no faults at all\r?\n", (await Run.CommandAsync("sim", "--help")).Output);

    private static IEnumerable<Symbol> Symbols(Command command) =>
        [command, .. command.Arguments, .. command.Options, .. command.Subcommands.SelectMany(Symbols)];
}
