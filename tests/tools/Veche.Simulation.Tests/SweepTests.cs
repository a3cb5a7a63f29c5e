using Veche.Simulation.Clients;

namespace Veche.Simulation.Tests;

/// <summary>Many seeds of each kind. Faults that never come, and rare paths that are never taken, would prove nothing, so each sweep names what it must reach.</summary>
[Trait("Category", "Slow")]
public sealed class SweepTests
{
    [Theory]
    [InlineData(
        null, 1, 250,
        "administration done", "alarms raised", "auth changes asked for", "changes asked for", "coups", "durable states reopened", "states flushed",
        "clocks drifted", "clocks jumped", "crash loops", "disks damaged", "disks full", "disks lost", "early campaigns", "kills", "leases expired",
        "leases reported as gone", "links clogged", "links slowed", "log repairs", "logs repaired", "members started", "members stopped by themselves",
        "messages repeated", "one-way partitions", "partitions", "pauses", "power losses", "priorities changed", "quorum sizes changed",
        "requests to removed members", "rolling restarts", "settings changed", "snapshots installed", "snapshots saved", "swizzles", "syncs failed",
        "syncs stalled", "transfers asked for", "commits by a follower before its leader", "forwards that never left", "lost commands proposed again")]
    [InlineData(
        "states", 101, 60,
        "states changed", "states made unreadable", "states hashed", "states distrusted", "states put aside", "states reseeded", "states trusted again")]
    [InlineData(
        "embedded", 1, 40,
        "states trusted again", "repairs backed off", "activations", "logs that waited for space", "hand-overs for lack of space", "full clusters that freed space")]
    [InlineData(
        "gray", 1, 150,
        "slow disks", "slow handlers", "slow links", "lossy links", "cut links", "partial links", "pauses", "restart loops", "long catch-ups",
        "all disks slow", "all handlers slow", "all links slow", "leases that ended under changing leaders", "calls held to a bound",
        "leaders lost under load", "lost commands proposed again", "false hints of a member's end")]
    [InlineData(
        "exceptions", 1, 60, "bad inputs that failed their callers", "stuck members restarted", "changed rules refused", "snapshots installed",
        "archived revisions restored")]
    [InlineData(
        "archives", 100, 60,
        "archived revisions restored", "archive gaps", "archive storages away", "archive objects removed", "archive states written")]
    [InlineData(
        "standby", 1, 60,
        "switchovers", "failovers", "sites lost", "AbortTakeover commands", "Resume commands", "Fragment commands", "revisions replicated",
        "revisions rolled back", "rollback files of compacted revisions", "snapshots installed", "standby commands refused", "sources restored",
        "standbys stopped by a restored source", "second primaries fenced", "members fenced at their start", "promotions refused", "alarms raised",
        "commands refused by a full disk", "standbys copied again with writes that the source lacks")]
    [InlineData(
        "autopilot", 1, 200,
        "wipes at the first start", "promises given up", "blank members that start over", "removed members that start over", "emptied voters removed",
        "surplus voters removed", "voters replaced that are gone", "handovers before a removal", "lost majorities", "clusters of the wanted size",
        "snapshots installed")]
    [InlineData(
        "mistakes", 1, 100,
        "directories emptied", "directories swapped", "directories cloned", "directories put back", "restores refused", "restores interrupted",
        "clusters forced", "addresses changed", "seeds left out", "forked clusters", "older copies recognized", "peers with other founders",
        "rounds beside another history", "rounds with a kept copy", Excuses.Runbook)]
    [InlineData(
        "server-mistakes", 1, 100,
        "takeovers", "generations founded", "generations entered", "salvages without a warning", "logs repaired", "volumes not mounted", "members changed",
        "starts interrupted", "rounds interrupted", "restores interrupted", "recoveries interrupted", "salvages interrupted", "log repairs interrupted",
        "writers refused by an archive", "writes that a standby took from an archive")]
    [InlineData(
        "auth", 1, 25,
        "auth changes asked for", "refused to the operator", "writes of users done", "writes refused without permission",
        "writes refused as of an old revision", "writes refused without a user", "writes refused in another user's session", "reads that users may see",
        "reads refused without permission", "watches refused without permission", "watches checked", "snapshots installed", "durable states reopened",
        "power losses", "terms led", "leases expired", "leases kept alive for users", "keep-alives refused without permission", "alarms raised")]
    [InlineData(
        "recovery", 1, 40,
        "total power losses", "members moved", "clusters forced", "starts with the force setting left over", "clusters restored",
        "handshakes answered with WrongMember", "handshakes answered with Removed", "handshakes of members with an empty disk",
        "peers found by the address that they advertise", "removed members stopped", "starts that apply without a leader")]
    [InlineData(
        "sessions", 1, 12,
        "operations repeated", "stale reads", "stale reads with a token", "reads that waited for a token", "snapshots installed", "terms led")]
    [InlineData("restarts", 1, 50, "snapshots declined", "starts with a log that could be shorter")]
    [InlineData("pipelines", 1, 25, "writes answered again", "writes whose session has forgotten them", "numbers settled", "outcomes asked for")]
    [InlineData("watches", 1, 25, "responses to watches that share a stream", "watches begun again under their number", "watches of what is compacted")]
    [InlineData("witnesses", 1, 25, "witnesses asked to join", "left alone with witnesses", "power losses")]
    public void Seeds_show_no_violation_and_reach_what_they_are_for(string? scenario, int first, int count, params string[] expected)
    {
        SimulationResult[] results = Sweep(scenario, first, count);
        Assert.All(expected, what => Assert.Contains(results, result => result.Counts.GetValueOrDefault(what) > 0));
    }

    [Fact]
    public void A_replicated_file_keeps_its_commits() => Seeds_show_no_violation_and_reach_what_they_are_for(
        "pages", 1, 40, "checkpoints interrupted", "page writes interrupted", "commits with an unknown outcome", "turns taken away",
        "transactions that spilled", "snapshots installed", "waits that ended at a lock", "pages moved", "archived revisions restored",
        "transactions of a former leader that failed");

    /// <summary>A judge that accepts an excuse checks less. A fault that makes an excuse usual must not pass for that reason.</summary>
    [Theory]
    [InlineData(null, 250, Excuses.NoLiveness, 3)]
    [InlineData(null, 250, Excuses.UndecidedSearch, 1)]
    [InlineData(null, 250, Excuses.RefusedStart, 2)]
    [InlineData("autopilot", 200, Excuses.NoLiveness, 25)]
    [InlineData("gray", 150, Excuses.LateCall, 2)]
    [InlineData("mistakes", 100, Excuses.Runbook, 65)]
    [InlineData("mistakes", 100, Excuses.UnknownCommit, 2)]
    [InlineData("mistakes", 100, Excuses.Crash, 5)]
    [InlineData("mistakes", 100, Excuses.RefusedStart, 16)]
    [InlineData("server-mistakes", 100, Excuses.Runbook, 70)]
    [InlineData("server-mistakes", 100, Excuses.UnknownCommit, 2)]
    [InlineData("server-mistakes", 100, Excuses.Crash, 5)]
    [InlineData("server-mistakes", 100, Excuses.RefusedStart, 25)]
    public void A_judge_accepts_an_excuse_in_a_bounded_share_of_seeds(string? scenario, int count, string excuse, int maxPercent) =>
        Assert.InRange(100.0 * Sweep(scenario, 1, count).Count(result => result.Counts.GetValueOrDefault(excuse) > 0) / count, 0, maxPercent);

    [Theory]
    [MemberData(nameof(WorldTests.ScenarioNames), MemberType = typeof(WorldTests))]
    public void Every_scenario_keeps_its_promises(string name) => Assert.All(Sweep(name, 1, 15), static result =>
        Assert.True(result.Counts["operations done"] > 0 || result.Plan.Faults.MeanIntervalMs.Count > 0, $"seed {result.Plan.Seed} did nothing"));

    [Theory]
    [InlineData(null, 30)]
    [InlineData("auth", 10)]
    [InlineData("standby", 5)]
    [InlineData("embedded", 5)]
    [InlineData("exceptions", 5)]
    [InlineData("pages", 5)]
    [InlineData("autopilot", 5)]
    [InlineData("mistakes", 5)]
    [InlineData("server-mistakes", 5)]
    [InlineData("combined", 2)]
    public void The_same_seeds_do_the_same_things_in_the_same_order(string? scenario, int count) => Assert.All(Sweep(scenario, 1, count), WorldTests.AssertRepeats);

    /// <summary>Each count is an effect, not an attempt, and one seed must have them all.</summary>
    [Fact]
    public void A_single_seed_combines_autopilot_a_standby_a_full_disk_a_torn_log_and_a_deployment()
    {
        string[] effects =
        [
            "emptied voters removed", "revisions replicated", "Promote commands", "commands refused by a full disk", "torn logs opened",
            "batches applied in store format 1", "deployments", "batches applied in store format 2",
        ];
        Assert.Contains(Sweep("combined", 1, 60), result => effects.All(what => result.Counts.GetValueOrDefault(what) > 0));
    }

    [Fact]
    public void A_world_with_habits_does_the_same_things_twice()
    {
        var habits = new HabitPlan { Pipelines = 2, WatchStreams = 2, AddsWitnesses = true, LeavesWitnessesAlone = true, ChangesSettings = true };
        SimulationResult[] results = [.. Enumerable.Range(1, 6).Select(seed => Simulation.Run(SimulationPlan.Draw((ulong)seed) with { Habits = habits }))];
        Assert.All(results, WorldTests.AssertRepeats);
        Assert.Contains(results, static result => result.Counts.GetValueOrDefault("settings changed") > 0);
    }

    private static SimulationResult[] Sweep(string? scenario, int first, int count)
    {
        SimulationResult[] results = [.. Enumerable.Range(first, count).Select(seed => Drawn.Result((ulong)seed, scenario))];
        Assert.All(results, WorldTests.AssertClean);
        return results;
    }
}
