using Veche.Drills;
using Veche.Drills.Judging;
using static Veche.Cli.Tests.Drills.Scene;

namespace Veche.Cli.Tests.Drills;

/// <summary>What a result says about the whole drill and about each member.</summary>
public sealed class DrillSummaryTests
{
    private readonly Scene _scene = new();

    private MemberResult Member => new(_scene.Seen, _scene.Targets[0]);

    [Fact]
    public void A_result_has_the_settings_and_the_counts()
    {
        _scene.Settings = _scene.Settings with { ElectionTimeout = TimeSpan.FromSeconds(2) };
        _scene.Add(Answer("write", 0, 2), Answer("read", 200, 2), Failure("read", 400, "refused"));
        _scene.Watch(Put("/a", 2), Put("/b", 3));
        DrillResult result = _scene.Result;
        Assert.Equal(("/", 2, 20, 60), (result.Prefix, result.ElectionTimeoutSeconds, result.MaxPauseSeconds, result.Seconds));
        Assert.Equal(new Dictionary<string, int> { ["ok"] = 2, ["fail"] = 0, ["info"] = 1 }, result.Operations);
        Assert.Equal((2, 1, 2, 1, null, null), (result.Answers, result.Reads, result.Events, result.PhantomWrites, result.LostWrites, result.MissedEvents));
    }

    [Fact]
    public void A_history_that_is_not_linearizable_fails_the_drill()
    {
        _scene.Add(Answer("read", 0, 2));
        Assert.Equal(("failed", "history"), (_scene.Result.Verdict, Assert.Single(_scene.Result.Anomalies).Kind));
    }

    [Fact]
    public void An_outage_fails_the_drill_at_its_last_fault()
    {
        AddStep(DrillPlan.All[1], 1_000, 2_000);
        AddStep(DrillPlan.All[1], 3_000, 4_000);
        _scene.Recording.Outages.Enqueue("no commit");
        Assert.Equal([new Anomaly("outage", "no commit", 3)], _scene.Result.Anomalies);
        Assert.Equal(new Scene().Result.Unknowns, _scene.Result.Unknowns);
    }

    [Theory]
    [InlineData(20_000, 21_000, 20)]
    [InlineData(20_001, 24_999, 5)]
    [InlineData(21_000, 25_000, 35)]
    public void The_pause_of_a_fault_is_the_longest_that_touches_it(int fromMs, int toMs, int seconds)
    {
        _scene.Add(Answer("write", 19_900, 2), Answer("write", 24_900, 3));
        AddStep(DrillPlan.All[1], fromMs, toMs);
        Assert.Equal([new FaultResult("failover", "act", fromMs / 1e3, (toMs - fromMs) / 1e3, true, seconds, false)], _scene.Result.Faults);
    }

    [Theory]
    [InlineData("freeze", "the faults of freeze")]
    [InlineData("record", "the expiry of a lease, for which the drill was too short")]
    public void A_fault_is_tested_only_when_it_was_observed(string unobserved, string untested)
    {
        _scene.Recording.NotTested.Enqueue("hashes");
        DrillPlan.All.ToList().ForEach(plan => AddStep(plan, 0, 1, wasObserved: plan.Name != unobserved));
        Assert.Equal(["hashes", untested], _scene.Result.NotTested.Take(2));
    }

    [Theory]
    [InlineData(true, 4, true)]
    [InlineData(true, 5, null)]
    [InlineData(false, 4, null)]
    public void Members_agree_when_all_but_witnesses_gave_keys_and_comparable_hashes(bool isWitness, int compactRevision, bool? agree)
    {
        _scene.Targets[2] = _scene.Targets[2] with { Kind = isWitness ? TargetKind.Witness : TargetKind.Learner };
        _scene.Add(CopyAt(0, 9), CopyAt(1, 9));
        Array.ForEach<StoreHash>([new(0, 9, 4, 77), new(1, 9, compactRevision, 77)], _scene.Recording.Hashes.Enqueue);
        Assert.Equal(agree, _scene.Result.MembersAgree);
        Assert.Equal(("m1", "a", "voter", "url0", 0, 77u), (Member.Name, Member.Id, Member.Kind, Member.Endpoint, Member.Keys, Member.Hash));
    }

    [Theory]
    [InlineData(999, 0, "first")]
    [InlineData(1_000, 1, "second")]
    [InlineData(2_000, 1, "second")]
    [InlineData(2_001, 0, "first")]
    public void An_error_outside_the_faults_is_the_one_that_is_shown(int startMs, int outside, string error)
    {
        _scene.Recording.Calms.Enqueue((1_000 * Ms, 2_000 * Ms));
        _scene.Add(Answer("read"), Failure("read", 500, "first"), Failure("read", startMs, "second"));
        Assert.Equal((3, 2, outside, error), (Member.Operations, Member.Errors, Member.ErrorsOutsideFaults, Member.FirstError));
    }

    [Theory]
    [InlineData(38, null)]
    [InlineData(37, "m1 did not serve outside the faults: 2 of 39 requests to cas failed: refused")]
    public void One_in_twenty_requests_of_a_kind_may_fail(int answered, string? unknown)
    {
        _scene.Recording.Calms.Enqueue((0, 1));
        _scene.Add([Answer("read"), .. Enumerable.Repeat(Answer("cas"), answered), .. Enumerable.Repeat(Failure("cas", 0, "refused"), 2)]);
        Assert.Equal(unknown, Member.Unknowns.SingleOrDefault());
    }

    [Theory]
    [InlineData("read", false, 1)]
    [InlineData("read", true, 0)]
    [InlineData("renew", false, 0)]
    public void Answers_about_keys_come_from_the_member_itself_until_it_is_removed(string function, bool isRemoved, int unknowns)
    {
        _scene.Recording.Removed = isRemoved ? [0] : [];
        _scene.Add(Answer(function) with { From = (0, 11) });
        Assert.Equal(unknowns, Member.Unknowns.Count);
    }

    [Theory]
    [InlineData(1_000, true, 0)]
    [InlineData(1_001, true, 1)]
    [InlineData(1_001, false, 0)]
    public void Watch_delays_are_always_shown_and_judged_only_outside_the_faults(int medianMs, bool isCalm, int unknowns)
    {
        if (isCalm)
        {
            _scene.Recording.Calms.Enqueue((0, 1_000 * Ms));
        }

        _scene.Add(Answer("write", 0, 2), Answer("write", 200, 3), Answer("write", 400, 4));
        _scene.Watch(300 + medianMs, Put("/a", 2), Put("/a", 3), Put("/a", 4));
        Assert.Equal((medianMs, medianMs + 200, unknowns), (Member.MedianWatchDelayMs, Member.MaxWatchDelayMs, Member.Unknowns.Count));
    }

    private void AddStep(DrillPlan plan, int fromMs, int toMs, bool wasObserved = true) =>
        _scene.Recording.Steps.Enqueue(new Step(plan, "act", [0], fromMs * Ms, toMs * Ms, wasObserved));
}
