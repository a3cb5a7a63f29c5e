using Veche.Lab.Scripts;
using Veche.Lab.Settings;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

public sealed class ScriptTests
{
    [Fact]
    public void A_script_writes_and_reads_at_a_level_through_a_server_of_its_choice()
    {
        ExperimentResult run = Run("kafka", """
            # nobody else asks for anything
            clients none
            at 10s  write x 1 through 1 with acks=all
            after 1s cut 1 from others
            then     write y 2 through 1 with acks=1
            after 1s read x through 1
            after 20s read y through leader
            after 1s heal
            """);
        Assert.Equal(["done", "done", "1", "not there"], run.Answers.Select(static answer => answer.Text));
    }

    [Fact]
    public void What_a_script_waits_for_may_be_a_number_of_writes_or_a_new_leader()
    {
        ExperimentResult run = Run("raft", "when 50 writes kill leader\nwhen new leader write x 1\nafter 1s read x");
        Assert.Equal(["done", "1"], run.Answers.Select(static answer => answer.Text));
    }

    [Fact]
    public void A_step_may_come_at_the_moment_of_an_acknowledgement_and_hit_the_server_that_gave_it()
    {
        ExperimentResult run = Run("cassandra", "clients none\nat 10s write x 1 through 2\nwhen acknowledged power-off it\nafter 1s heal");
        Assert.Contains((Assert.Single(run.Answers).AnsweredNs, "node 2: the machine loses power"), run.Story);
    }

    [Theory]
    [InlineData("at 10s cutt leader from others", "line 1: 'cutt' is no step and no moment; steps are ")]
    [InlineData("\nat 10 kill leader", "line 2: '10' is no time; write it as 10s, 1.5s, 200ms or 2m")]
    [InlineData("at 10s kill 9", "line 1: '9' names no server here; there are leader, ")]
    [InlineData("at 10s kill leader now", "line 1: 'now' is too much; write one step a line")]
    [InlineData("at 10s cut leader", "line 1: something is missing after 'leader'")]
    [InlineData("at 10s write x 1 with acks", "line 1: 'acks' after 'with' is no SETTING=VALUE")]
    [InlineData("# nothing", "has no steps")]
    public void What_cannot_be_understood_is_said_with_its_line(string text, string message)
    {
        LabException refused = Assert.Throws<LabException>(() => ScriptReader.Read("mine", text, Catalogue.Find("kafka").ProcessNames(3), 3));
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ack", "1", "there is no setting 'ack'; there are acks, ")]
    [InlineData("acks", "2", "acks is 0, 1, all, not '2'")]
    [InlineData("min.insync.replicas", "-1", "min.insync.replicas is 1 to 9, not '-1'")]
    public void A_setting_that_makes_no_sense_is_refused_with_what_there_is(string name, string value, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<LabException>(() => new SettingValues(Catalogue.Find("kafka").Settings).With(name, value)).Message,
            StringComparison.Ordinal);

    [Fact]
    [Trait("Category", "Slow")]
    public void The_same_seed_does_the_same_and_gives_every_system_the_same_faults()
    {
        foreach (LabSystem system in Catalogue.All)
        {
            ExperimentResult[] twice = [.. Enumerable.Range(0, 2)
                .Select(_ =>
                    new Experiment { System = system, Settings = new SettingValues(system.Settings), Script = Script.Draw("cut", 7), Seed = 7 }.Run())];
            Assert.Equal(twice[0].EventHash, twice[1].EventHash);
        }

        Assert.Equal(Script.Draw("storm", 7).Steps, Script.Draw("storm", 7).Steps);
        Assert.NotEqual(Script.Draw("storm", 7).Steps, Script.Draw("storm", 8).Steps);
    }

    [Fact]
    public void The_shortest_history_names_the_write_its_copies_and_how_it_went()
    {
        ExperimentResult told = StoryTeller.Shortest(PromiseTests.Runs("mongodb", "cut", "w=1", 3))!;
        string story = string.Join('\n', StoryTeller.Lines(told).Select(static line => line.Text));
        Assert.Contains($"the client is told that {told.Experiment.Followed} is written", story, StringComparison.Ordinal);
        Assert.Contains($"drops {told.Experiment.Followed}: it is rolled back; copies: none", story, StringComparison.Ordinal);
    }

    private static ExperimentResult Run(string name, string script)
    {
        LabSystem system = Catalogue.Find(name);
        return new Experiment
        {
            System = system,
            Settings = new SettingValues(system.Settings),
            Script = ScriptReader.Read("mine", script, system.ProcessNames(3), 3),
            Seed = 1
        }
            .Run();
    }
}
