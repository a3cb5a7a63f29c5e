using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Lab;

/// <summary>What <c>veche lab choose</c> answers from the published result.</summary>
public sealed class ChooseTests
{
    [Theory]
    [InlineData("--servers 3", "normal | eventual", "`kafka min.insync.replicas=2`")]
    [InlineData("--servers 5", "normal | eventual", "`kafka min.insync.replicas=2`")]
    [InlineData("--servers 5 --only vr", "normal | strong", "`vr disk=true`")]
    [InlineData("--only kafka", "normal | strong", "none; best available (eventual): `kafka log.flush.interval.messages=1 min.insync.replicas=2`")]
    [InlineData("--servers 3", "disposable | strong", "`raft`")]
    [InlineData("--servers 3", "critical | eventual", "`raft`")]
    [InlineData("--only redis-cluster,etcd", "normal | eventual", "`raft`")]
    [InlineData("--only consul", "critical | eventual", "`consul consistency=consistent`")]
    [InlineData("--only redis", "disposable | eventual", "`redis min-replicas-to-write=1`")]
    [InlineData("--only kafka", "critical | eventual", "none; best available (broken): `kafka log.flush.interval.messages=1 min.insync.replicas=2`")]
    [InlineData("--only postgresql", "normal | strong", "none; best available (broken): `postgresql synchronous_mode=true synchronous_mode_strict=true`")]
    public async Task The_first_choice_is_the_cheapest_and_then_the_safest(string options, string need, string first)
    {
        Ended ended = await Run.CommandAsync(["lab", "choose", "--markdown", .. options.Split(' ')]);
        Assert.Contains("This is the published result", ended.Error, StringComparison.Ordinal);
        Assert.Equal(first, ended.Output.Split('\n').First(line => line.StartsWith($"| {need} |", StringComparison.Ordinal)).Split(" | ")[2]);
    }

    [Theory]
    [InlineData("postgresql", 0, "This is the published result")]
    [InlineData("postgresql,kafka", 2, "--set needs one system")]
    public async Task A_setting_can_be_given_for_one_system(string only, int code, string said)
    {
        Ended ended = await Run.CommandAsync("lab", "choose", "--only", only, "--set", "synchronous_standby_names = 'ANY 1 (a, b)'");
        Assert.Equal(code, ended.Code);
        Assert.Contains(said, ended.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_best_available_setting_comes_with_a_command_that_breaks_it()
    {
        Ended ended = await Run.CommandAsync("lab", "choose", "--markdown", "--only", "redis-cluster");
        string[] parts = ended.Output.Split("The best available for normal data")[1].Split('`')[1].Split(" --");
        IEnumerable<string> options = parts.Skip(1).SelectMany(static part => $"--{part}".Split(' ', 2)).Select(static word => word.Trim('\''));
        Assert.Equal(1, (await Run.CommandAsync([.. parts[0].Split(' ').Skip(1), .. options, "--fail-on", "lost"])).Code);
    }
}
