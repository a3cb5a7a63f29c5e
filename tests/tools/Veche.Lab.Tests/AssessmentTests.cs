using Veche.Lab.Assessing;
using Veche.Lab.Comparing;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>How runs become verdicts and cures.</summary>
[Trait("Category", "Slow")]
public sealed class AssessmentTests
{
    [Theory]
    [InlineData("kafka", "acks=1", true, false)]
    [InlineData("kafka", "min.insync.replicas=3", false, true)]
    [InlineData("kafka", "min.insync.replicas=2", false, false)]
    [InlineData("postgresql", "synchronous_mode=on", false, false)]
    public void Losing_writes_and_staying_down_are_told_apart(string system, string settings, bool loses, bool staysDown)
    {
        // The clients stop before a failover by Patroni, which is no reason to say that it stays down.
        var trial = Trial.Run(Scripted.Experiment(system, settings, "clients every 1s / at 15s cut leader from others / after 2s lose-disk it"));
        Assert.Equal((loses, staysDown), (trial.Loses, trial.StaysDown));
    }

    [Fact]
    public void Every_run_of_the_search_with_the_own_timeouts_belongs_to_a_failure()
    {
        ComparedSystem setup = Kafka("") with { Topology = new Topology(3, 3) };
        Assert.Empty(Search.Plan(setup, [1, 2, 3, 4, 5]).SelectMany(static planned => planned.Experiments).Where(run => run.Settings == setup.Settings)
            .Select(static run => run.Command).Except(Failure.All.SelectMany(failure => failure.Experiments(setup)).Select(static run => run.Command)));
    }

    [Fact]
    public void A_gap_leaves_unknown_only_what_it_touches()
    {
        Assessment found = Judging(static run => Outcome(run, run.Script.Name == "dark"), new Gap("fsync", Doubt.Kept, During.PowerLoss)).Assess(Kafka(""));
        Assert.Equal([false, null, true], DataKind.All.Select(found.Holds));
    }

    [Theory]
    [InlineData("", "", true)]
    [InlineData("", "dies", null)]
    [InlineData("dies", "", null)]
    [InlineData("cut", "dies", false)]
    public void A_verdict_stands_only_if_it_is_the_same_for_every_plausible_value(string losesWithThree, string losesWithTwo, bool? holds)
    {
        Assessment found = Judging(run => Outcome(run, run.Script.Name == (run.Servers == 3 ? losesWithThree : losesWithTwo)))
            .Assess(Kafka(""), [new Guess("the servers", [Guess.Servers(2)])], Failure.Normal);
        Assert.Equal((holds, holds is null), (found.Holds(Failure.Normal), found.DependsOnGuess));
        Assert.Equal(holds == true, found.Effects.All(static effect => effect.Loses == false));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, null)]
    public void A_gap_does_not_hide_a_loss_that_is_certain(bool isCertain, bool? loses) => Assert.Equal(
        loses, Judging(static run => Outcome(run, true), new Gap("a variable") { LeavesDeathCertain = isCertain }).Assess(Kafka("")).Loses(Failure.Normal));

    [Theory]
    [InlineData("0")]
    [InlineData("1")]
    public void A_Kafka_leader_that_reboots_at_once_does_not_lead_before_it_has_caught_up(string eligibleReplicas)
    {
        string settings = $"min.insync.replicas=2 eligible.leader.replicas.version={eligibleReplicas}";
        Assert.False(Trial.Run(Scripted.Experiment("kafka", settings, "at 15s power-off leader / after 400ms start it")).Loses);
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, "too many events")]
    public void Runs_that_show_nothing_are_no_reason_to_hold(bool isEvidence, string? error)
    {
        Assessment found = Judging(run => Outcome(run, false) with { IsEvidence = isEvidence, Error = error }).Assess(Kafka(""));
        Assert.Null(found.Holds(Failure.Disposable));
        Assert.NotNull(found.Effects[0].Trouble);
    }

    [Fact]
    public void A_cure_is_the_smallest_change_that_survives_every_run_and_not_only_the_first_loss()
    {
        Assessor assessor = Judging(static run => Outcome(
            run, run.Settings.Given.ContainsKey("acks")
                ? run.Script.Name == "dies"
                : run.Script.Name == "flapping" && !run.Settings.Given.ContainsKey("min.insync.replicas")));
        Assert.Equal("kafka min.insync.replicas=2", new CureSearch(assessor, Failure.Normal).Find(assessor.Assess(Kafka("acks=1")))?.Setup.Label);
    }

    [Fact]
    public void A_cure_for_Kafka_asks_for_two_replicas_even_if_the_same_rows_still_lose()
    {
        Assessor assessor = Judging(static run => Outcome(run, run.Script.Name == "flapping" || run.Settings.Given.ContainsKey("acks")));
        Assert.Equal("kafka min.insync.replicas=2", new CureSearch(assessor, Failure.Normal).Find(assessor.Assess(Kafka("acks=1")))?.Setup.Label);
    }

    [Fact]
    public void A_change_that_cures_nothing_is_not_advised()
    {
        Assessor assessor = Judging(static run => Outcome(run, run.Script.Name == "dies"));
        Assert.Null(new CureSearch(assessor, Failure.Normal).Find(assessor.Assess(Kafka("acks=1"))));
    }

    private static ComparedSystem Kafka(string settings) => new(Catalogue.Find("kafka"), Variation.Of(""), Scripted.Settings("kafka", settings));

    private static Trial Outcome(Experiment run, bool loses) => new(run, loses, Stop.No, 0, Reads.Fresh) { IsEvidence = true };

    private static Assessor Judging(Func<Experiment, Trial> run, params Gap[] gaps) => new(gaps, experiments => [.. experiments.Select(run)]);
}
