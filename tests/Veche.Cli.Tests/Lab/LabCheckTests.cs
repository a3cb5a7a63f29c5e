using System.Text.Json.Nodes;
using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Lab;

/// <summary><c>veche lab check</c> from its arguments to its exit status.</summary>
public sealed class LabCheckTests
{
    [Fact]
    public async Task An_unknown_verdict_does_not_pass_a_requirement()
    {
        Ended ended = await Run.CommandAsync("lab", "check", "mongodb://shop:swordfish@a/?w=${W}", "--require", "disposable");
        Assert.Equal(1, ended.Code);
        Assert.Contains("disposable, normal, critical data: unknown", ended.Output, StringComparison.Ordinal);
        Assert.Contains("--require disposable fails: it is unknown", ended.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("swordfish", ended.Output + ended.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("check", "give configuration files")]
    [InlineData("check missing.conf", "there is no file")]
    [InlineData("check kafka --set ack=1", "there is no setting 'ack'")]
    [InlineData("check kafka --set replication.factor=3 --servers 2", "needs 3 servers")]
    [InlineData("check --set a=1", "name it with --system")]
    public async Task Unreadable_input_exits_with_status_2(string line, string said)
    {
        Ended ended = await Run.CommandAsync(["lab", .. line.Split(' ')]);
        Assert.Equal(2, ended.Code);
        Assert.Contains(said, ended.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("check", "--require")]
    [InlineData("check", "--system")]
    [InlineData("check", "--report")]
    [InlineData("check", "--servers")]
    [InlineData("choose", "--only")]
    [InlineData("run", "--fault")]
    public async Task A_forgotten_value_does_not_print_the_password_after_it(string command, string option)
    {
        Ended ended = await Run.CommandAsync("lab", command, option, "mongodb://shop:swordfish@a/", "mongodb://a/");
        Assert.Contains($"{option} needs its own value", ended.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("swordfish", ended.Output + ended.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_replay_loses_writes_and_the_cure_holds()
    {
        Ended ended = await Run.CommandAsync("lab", "check", "mongodb://a,b,c/?w=1", "--json", "--require", "normal");
        JsonNode answer = JsonNode.Parse(ended.Output)!;
        Assert.Equal(1, ended.Code);
        Assert.Equal(1, (await Run.CommandAsync([.. answer["replay"]!.ToString().Split(' ').Skip(1), "--fail-on", "lost"])).Code);
        Assert.Equal(0, (await Run.CommandAsync("lab", "check", $"mongodb://a,b,c/?{answer["cure"]!["edits"]![0]!["text"]}", "--require", "normal")).Code);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("kafka --set acks=all,min.insync.replicas=2,replication.factor=3,eligible.leader.replicas.version=1", 0, "runs of a model")]
    [InlineData("kafka --set acks=all,min.insync.replicas=2,replication.factor=3,eligible.leader.replicas.version=0", 1,
        ": loses writes when one fault follows another")]
    [InlineData("postgresql --servers 3 --set synchronous_commit=local", 1, ": loses writes when the leader's machine dies")]
    public async Task A_usual_set_up_for_normal_data_passes_or_the_first_line_says_why_not(string line, int status, string end)
    {
        Ended ended = await Run.CommandAsync(["lab", "check", .. line.Split(' '), "--require", "normal"]);
        Assert.EndsWith(end, new StringReader(ended.Output).ReadLine(), StringComparison.Ordinal);
        Assert.Equal(status, ended.Code);
    }
}
