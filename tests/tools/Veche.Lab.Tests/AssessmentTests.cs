using Veche.Lab.Assessing;
using Veche.Lab.Comparing;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>How runs become verdicts and cures.</summary>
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
                : run.Script.Name == "storm" && !run.Settings.Given.ContainsKey("min.insync.replicas")));
        Assert.Equal("kafka min.insync.replicas=2", new CureSearch(assessor, Failure.Normal).Find(assessor.Assess(Kafka("acks=1")))?.Setup.Label);
    }

    [Fact]
    public void A_cure_for_Kafka_asks_for_two_replicas_even_if_the_same_rows_still_lose()
    {
        Assessor assessor = Judging(static run => Outcome(run, run.Script.Name == "storm" || run.Settings.Given.ContainsKey("acks")));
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
