using Veche.Lab.Comparing;
using Veche.Lab.Incidents;
using Veche.Lab.Incidents.Lessons;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>
/// <c>veche lab choose</c> recommends nothing that a lesson or the published comparison refutes. The whole search takes minutes, so these pick from its
/// default plan a run that refutes the setting. <c>eng/check-lab</c> runs all of it.
/// </summary>
[Trait("Category", "Slow")]
public sealed class AdviceTests
{
    private static readonly IReadOnlyList<ComparedSystem> Rows = ComparedSystem.Rows(Catalogue.All, detectionMs: null);
    private static readonly Incident[] Lessons = [.. LessonCatalogue.All, .. IncidentCatalogue.All];
    private static readonly ulong[] Seeds = [.. Enumerable.Range(1, Search.DefaultLastSeed).Select(static seed => (ulong)seed)];

    public static TheoryData<string> LessonNames => [.. Lessons.Select(static lesson => lesson.Name)];

    public static TheoryData<string> Labels => [.. Rows.Select(static row => row.Label)];

    [Fact]
    public void The_search_tries_every_fault_and_every_lesson_on_every_setting_of_its_system()
    {
        foreach (ComparedSystem row in Rows)
        {
            HashSet<string> tried = [.. Search.Plan(row with { Topology = new Topology(5, 2) }, [1]).Select(static runs => runs.Fault)];
            Assert.All(Lessons.Where(lesson => lesson.Bad.System == row.System.Name), lesson => Assert.Contains(lesson.Fault ?? lesson.Name, tried));
            Assert.Superset(Scripts.Script.Faults.Select(static fault => fault.Key).ToHashSet(), tried);
        }
    }

    [Theory]
    [MemberData(nameof(LessonNames))]
    public void The_search_finds_what_a_lesson_shows(string name)
    {
        Incident lesson = IncidentCatalogue.Find(name, Lessons);
        ExperimentResult run = LessonTests.Shown(lesson);
        Experiment shown = run.Experiment;
        var row = new ComparedSystem(shown.System, Variation.Of(name), shown.Settings) { Topology = new Topology(shown.Servers, shown.DataCentres) };
        string fault = lesson.Fault ?? name;
        AssertRefuted(row, DataKind.All.Last(data => data.Faults.Contains(fault)).Name, FaultSummary.Of([run]).Unbroken, fault);
    }

    [Theory]
    [MemberData(nameof(Labels))]
    public void The_search_finds_what_the_published_comparison_shows(string label)
    {
        ComparedSystem row = Rows.Single(row => row.Label == label);
        Dictionary<string, string>[] published = [.. PublishedComparison.RowsOf(row)];
        Assert.NotEmpty(published);
        string[] reads = [.. published.SelectMany(static cells => cells["reads"].Split([", ", "; "], StringSplitOptions.None))];
        if (Loses("leader dies") || Loses("partition"))
        {
            AssertRefuted(row, "normal", null, "dies-after-ack", "cut");
            return;
        }

        if (Loses("total power loss"))
        {
            AssertRefuted(row, "critical", null, "dark-after-ack");
        }
        else if (reads.Contains("dirty after power loss"))
        {
            AssertRefuted(row, "critical", Consistency.Session, "dark-after-ack", "dark");
        }

        if (reads.Contains("dirty") || reads.Contains("stale"))
        {
            AssertRefuted(row, "normal", reads.Contains("dirty") ? Consistency.Session : Consistency.Causal, "slow", "cut");
        }

        bool Loses(string fault) => published.Any(cells => cells[$"lost: {fault}"] != "no");
    }

    /// <summary>The window of these losses is a millisecond wide, so faults at drawn moments miss it with most seeds.</summary>
    [Theory]
    [InlineData("veche veche-write-concern=leader+fsync", "dies-after-ack")]
    [InlineData("cassandra", "dies-after-ack")]
    [InlineData("veche veche-write-concern=majority-memory", "reboot-after-ack")]
    [InlineData("raft unsafe-no-fsync=true", "reboot-after-ack")]
    [InlineData("veche veche-write-concern=majority-memory", "dark-after-ack")]
    [InlineData("mongodb w=1", "dark-after-ack")]
    public void A_fault_that_is_aimed_at_an_acknowledgement_needs_no_luck(string label, string fault)
    {
        ComparedSystem row = Rows.Single(row => row.Label == label);
        foreach (int servers in (int[])[3, 5])
        {
            Assert.All(Seeds[..3], seed => Assert.NotEmpty((row with { Topology = new Topology(servers) }).Under(fault, seed).Run().Findings.Lost));
        }
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("vr disk=true")]
    public void A_commit_on_a_majority_of_disks_survives_the_aimed_faults(string label)
    {
        ComparedSystem row = Rows.Single(row => row.Label == label);
        foreach (string fault in (string[])["dies-after-ack", "reboot-after-ack", "dark-after-ack"])
        {
            Assert.All(Seeds, seed => Assert.Equal(Consistency.Strong, FaultSummary.Of([row.Under(fault, seed).Run()]).Unbroken));
        }
    }

    [Theory]
    [InlineData("redis WAIT=1 appendfsync=always appendonly=true", "critical", "redis-wait-synced", null)]
    [InlineData("cassandra", "disposable", "slow", Consistency.Session)]
    [InlineData("zookeeper zookeeper.forceSync=false", "critical", "storm", null)]
    [InlineData("vr", "normal", "restarts", null)]
    [InlineData("veche veche-write-concern=majority-memory", "normal", "reboot-after-ack", null)]
    internal void What_was_once_recommended_is_refuted_by_a_fault_of_its_kind(string label, string data, string fault, Consistency? atMost) =>
        AssertRefuted(Rows.Single(row => row.Label == label), data, atMost, fault);

    /// <summary>With five servers, one follower's answer is no quorum. This run loses a write if the new leader synchronises that follower at once.</summary>
    [Fact]
    public void ZooKeeper_gives_no_follower_a_new_epoch_before_a_quorum_has_left_the_old_one() =>
        Assert.Empty((Rows.Single(row => row.Label == "zookeeper") with { Topology = new Topology(5) }).Under("flapping", 2).Run().Findings.Lost);

    /// <summary>Storms break these too, but with five servers only one in ten or fewer.</summary>
    [Theory]
    [InlineData("vr")]
    [InlineData("kafka min.insync.replicas=2")]
    public void Copies_in_memory_do_not_survive_one_power_loss_after_another(string label) =>
        Assert.Null(FaultSummary.Of([(Rows.Single(row => row.Label == label) with { Topology = new Topology(5) }).Under("rolling", 1).Run()]).Unbroken);

    [Fact]
    public void A_setting_that_is_not_recommended_comes_with_the_run_that_breaks_it()
    {
        ChoiceRow row = Search.Run(Rows.Single(static row => row.Label == "kafka acks=1"), [1], CancellationToken.None);
        Assert.Equal([null, null, Consistency.Eventual], DataKind.All.Select(row.For));
        Counterexample loss = row.Counterexamples[^1];
        Assert.Equal("veche lab run kafka --set acks=1 --fault dies --seeds 1", loss.Experiment.Command);
        Assert.NotEmpty(loss.Experiment.Run().Findings.Lost);
    }

    /// <summary>Some run of the default search for these data leaves no more than that consistency.</summary>
    /// <param name="row">The setting.</param>
    /// <param name="data">The kind of data.</param>
    /// <param name="atMost">The consistency; null asks for a loss.</param>
    /// <param name="first">Faults to try first, which only saves time.</param>
    private static void AssertRefuted(ComparedSystem row, string data, Consistency? atMost, params string[] first)
    {
        IReadOnlyList<string> faults = DataKind.All.Single(kind => kind.Name == data).Faults;
        IEnumerable<Experiment> plan = Search.Plan(row, Seeds)
            .Where(runs => faults.Contains(runs.Fault))
            .OrderBy(runs => (uint)Array.IndexOf(first, runs.Fault))
            .SelectMany(static runs => runs.Experiments);
        Assert.True(
            plan.Any(experiment => FaultSummary.Of([experiment.Run()]).Unbroken is not { } level || level <= atMost),
            $"{row.Label} is at most '{atMost?.ToString() ?? "broken"}' for {data} data, and no run of the search shows it");
    }
}
