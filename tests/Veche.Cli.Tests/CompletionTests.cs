using Veche.Cli.Completion;
using Veche.Cli.Tests.Client;
using Veche.Server.Options;

namespace Veche.Cli.Tests;

public sealed class CompletionTests
{
    [Theory]
    [InlineData("veche serve --", "--listen-client-urls", "--veche-audit-dir")]
    [InlineData("veche serve --initial-cluster-state ", "new", "existing")]
    [InlineData("veche serve --name=a --log-level=", "debug", "info")]
    [InlineData("veche gateway --", "--retry-delay")]
    [InlineData("veche grpc-proxy start --", "--listen-addr")]
    [InlineData("veche sim --scenario ", "states")]
    [InlineData("veche sim --faults ", "none")]
    [InlineData("veche explore --scenario ", "election")]
    [InlineData("veche get k --order=", "ascend", "descend")]
    [InlineData("veche get k --consistency ", "linearizable")]
    [InlineData("veche end", "endpoint")]
    [InlineData("veche member ", "list", "promote")]
    [InlineData("veche lab run ka", "kafka")]
    [InlineData("veche lab incident ", "github-2018")]
    public async Task What_could_come_next_is_told(string line, params string[] candidates)
    {
        Ended asked = await Run.CommandAsync($"[suggest:{line.Length}]", line);
        Assert.All(candidates, candidate => Assert.Contains(candidate, asked.Output.Split('\n')));
    }

    [Fact]
    public async Task Behind_a_blank_commands_come_without_options() =>
        Assert.Equal("restore\nsalvage\nsave\nstatus\n", (await Run.CommandAsync("[suggest:15]", "veche snapshot ")).Output);

    [Fact]
    public async Task Names_that_are_completed_do_not_crowd_the_help() =>
        Assert.Contains("  run <system> ", (await Run.CommandAsync("lab", "--help")).Output, StringComparison.Ordinal);

    [Fact]
    public async Task No_list_of_values_pushes_the_descriptions_off_the_screen() => await Assert.AllAsync(ExitCodeTests.Commands, static async command =>
        Assert.DoesNotMatch("<[^<> ]{70,}>", (await Run.CommandAsync([.. command.Data.Split(' '), "--help"])).Output));

    [Fact]
    public void Flags_with_few_values_are_flags_there_are() =>
        Assert.All(FlagHelp.Values.Keys, static name => Assert.Contains($"  {name} ", ServerOptionsParser.Help, StringComparison.Ordinal));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Bash_completes_flags_and_values()
    {
        using var shell = ChildProcess.Shell(
            """
            exec bash -c '
            veche() { dotnet "$program" "$@"; }
            ask() { COMP_LINE="$*"; COMP_POINT=${#COMP_LINE}; COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _veche_complete; echo "${COMPREPLY[@]}"; }
            program=$0
            source <(veche completion bash)
            COMP_WORDS=(veche serve --initial-cluster-s); ask veche serve --initial-cluster-s
            COMP_WORDS=(veche serve --initial-cluster-state = ex); ask veche serve --initial-cluster-state=ex
            COMP_WORDS=(veche serve --initial-cluster-state =); ask veche serve --initial-cluster-state=
            ' "$0"
            """,
            ChildProcess.Program);
        Assert.Equal("--initial-cluster-state\nexisting\nexisting new\n", await ChildProcess.RestOfAsync(shell.Output));
    }

    [Theory]
    [InlineData("bash")]
    [InlineData("zsh")]
    [InlineData("fish")]
    [InlineData("powershell")]
    public async Task Every_shell_has_its_script(string shell) =>
        Assert.Contains("[suggest:", (await Run.CommandAsync("completion", shell)).Output, StringComparison.Ordinal);
}
