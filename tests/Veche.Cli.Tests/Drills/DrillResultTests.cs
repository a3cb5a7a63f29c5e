using Veche.Checking.Histories;
using Veche.Drills;

namespace Veche.Cli.Tests.Drills;

/// <summary>A recording in which all is well, with one thing changed. Each call is named by its client.</summary>
public sealed class DrillResultTests
{
    private const long Second = 1_000_000_000;
    private const string Prefix = "/d/run/";

    private static readonly DrillSettings Settings = new() { Plans = [DrillPlan.All[1]], Prefix = Prefix, ElectionTimeout = TimeSpan.FromSeconds(1) };
    private static readonly Item A = Put("once/a", "a", 2), B = Put("once/b", "b", 3), First = Put("0", "x", 4), Twin = Put("0-twin", "y", 5);
    private static readonly Item Swapped = First with { Value = "y", Modified = 5, Version = 2 }, Held = Put("held/7", string.Empty, 7) with { Lease = 7 };
    private static readonly Item End = Put("end/e", "e", 9);

    private static readonly Change[][] Events =
    [
        [Event(A)], [Event(B)], [Event(First)], [Event(Swapped, First), Event(Twin)], [new(6, First.Key, null, Swapped)], [Event(Held)],
        [new(8, Held.Key, null, Held)], [Event(End)],
    ];

    private readonly Target[] _targets = [.. Enumerable.Range(0, 3).Select(static i => new Target(i, $"m{i + 1}", $"url{i}", TargetKind.Voter, (ulong)i + 1))];
    private readonly List<Call> _calls = [];
    private readonly List<Change[]>[] _watches = [[.. Events], [.. Events], [.. Events]];
    private readonly List<Call> _holds = [new("keeper", 0, Function.Hold, Prefix + "held", null, 21 * Second, 27 * Second, Outcome.Ok) { Lease = 7 }];
    private readonly uint[] _hashes = [1, 1, 1];
    private readonly long[] _delaysNs = [0, 0, 0];
    private DrillSettings _settings = Settings;
    private Action<Recording> _more = static _ => { };

    public DrillResultTests()
    {
        Add("a", "write", A.Key, "a", 0, 2);
        Add("b", "write", B.Key, "b", 2, 3);
        Add("read", "read", A.Key, "a", 4, 3, A);
        Add("put", "write", First.Key, "x", 6, 4);
        Add("cas", "cas", First.Key, "y", 8, 5, Swapped);
        Change("cas", static call => call with { Expected = "x" });
        Add("refused", "cas", First.Key, "z", 10, 5, Swapped);
        Change("refused", static call => call with { Expected = "x", Outcome = Outcome.Fail });
        Add("list", "list", First.Key, null, 12, 5, Twin);
        Change("list", static call => call with { Query = new Query(Prefix + ":", Limit: 1, IsDescending: true), Count = 2, More = true });
        Add("delete", "delete", First.Key, null, 14, 6, Swapped);
        Add("past", "list", First.Key, null, 16, 6, First);
        Change("past", static call => call with { Query = new Query(Prefix + ":", Revision: 4) });
        (string, int, int)[] ofLease = [("grant", 18, 6), ("lock", 20, 7), ("renew", 23, 7), ("ttl", 25, 7), ("revoke", 28, 8)];
        foreach ((string function, int start, int revision) in ofLease)
        {
            Add(function, function, Prefix + "held", Held.Key, start, revision, function == "ttl" ? [Held] : []);
            Change(function, static call => call with { Lease = 7, AskedSeconds = 10, GrantedSeconds = 10, RemainingSeconds = 8 });
        }

        foreach (Target member in _targets)
        {
            Add(member.Name, "copy", Prefix, null, 30, 8, Twin, A, B);
            Change(member.Name, call => call with { Member = member.Number, From = (0, member.Id!.Value), Query = new Query(DrillSettings.EndOf(Prefix)) });
        }

        Add("end", "write", End.Key, "e", 32, 9);
    }

    private static Dictionary<string, (string Client, Func<Call, Call> Lie, string Kind)> Lies { get; } = new()
    {
        ["read: another value"] = ("read", static call => call with { Found = [A with { Value = "b" }] }, "wrong answer"),
        ["read: another version"] = ("read", static call => call with { Found = [A with { Version = 2 }] }, "wrong answer"),
        ["read: another count"] = ("read", static call => call with { Count = 2 }, "wrong answer"),
        ["read: an old revision"] = ("read", static call => call with { Revision = 2 }, "wrong revision"),
        ["read: a future revision"] = ("read", static call => call with { Revision = 99 }, "wrong revision"),
        ["read: nothing"] = ("read", static call => call with { Found = [], Count = 0, Value = null }, "stale read"),
        ["put: no revision"] = ("put", static call => call with { Revision = 0 }, "wrong revision"),
        ["put: a previous value"] = ("put", static call => call with { WantsPrevious = true, Found = [A] }, "wrong answer"),
        ["put: refused, and stored"] = ("put", static call => call with { IsAnswered = false, Outcome = Outcome.Fail }, "phantom write"),
        ["put: another value is stored"] = ("put", static call => call with { Value = "other" }, "phantom write"),
        ["cas: done on a false comparison"] = ("cas", static call => call with { Expected = "other" }, "wrong answer"),
        ["cas: done, and not stored"] =
            ("refused", static call => call with { Expected = "y", Outcome = Outcome.Ok, Revision = 6, Found = [], Count = 0 }, "wrong answer"),
        ["cas: refused on a true comparison"] = ("refused", static call => call with { Expected = "y" }, "wrong answer"),
        ["cas: an old value in its read"] = ("refused", static call => call with { Found = [First] }, "wrong answer"),
        ["list: the wrong order"] = ("list", static call => call with { Found = [Swapped] }, "wrong answer"),
        ["list: no more"] = ("list", static call => call with { More = false }, "wrong answer"),
        ["list: the present for the past"] = ("past", static call => call with { Found = [Twin] }, "wrong answer"),
        ["delete: nothing happens"] = ("delete", static call => call with { Revision = 5, Count = 0, Found = [] }, "wrong answer"),
        ["delete: two keys"] = ("delete", static call => call with { Count = 2 }, "wrong answer"),
        ["grant: less time"] = ("grant", static call => call with { GrantedSeconds = 9 }, "wrong lease"),
        ["grant: more time"] = ("grant", static call => call with { GrantedSeconds = 11 }, "wrong lease"),
        ["renew: ended"] = ("renew", static call => call with { GrantedSeconds = 0 }, "wrong lease"),
        ["ttl: not renewed"] = ("ttl", static call => call with { RemainingSeconds = 2 }, "wrong lease"),
        ["ttl: too long"] = ("ttl", static call => call with { RemainingSeconds = 11 }, "wrong lease"),
        ["ttl: no keys"] = ("ttl", static call => call with { Found = [] }, "wrong lease"),
        ["revoke: the key stays"] = ("revoke", static call => call with { Revision = 7 }, "wrong lease"),
        ["revoke: not asked for"] = ("revoke", static call => call with { StartNs = 40 * Second, EndNs = 41 * Second }, "lease ended early"),
        ["lock: another key"] = ("lock", static call => call with { Value = "other" }, "wrong answer"),
        ["lock: without its key"] = ("lock", static call => call with { Revision = 6 }, "wrong lease"),
        ["copy: a key is forgotten"] = ("m3", static call => call with { Found = [Twin, A], Count = 2 }, "lost write"),
        ["copy: a key appears"] = ("m3", static call => call with { Found = [.. call.Found, Put("z", "z", 8)], Count = 4 }, "phantom write"),
        ["copy: another revision"] = ("m3", static call => call with { Found = [Twin, A, B with { Created = 2 }] }, "members differ"),
    };

    public static TheoryData<string> LieNames => [.. Lies.Keys];

    private DrillResult Result
    {
        get
        {
            var recording = new Recording(_targets) { StartNs = 0, EndNs = 29 * Second, LastRevision = 9 };
            _calls.ForEach(recording.Calls.Enqueue);
            _holds.ForEach(recording.Holds.Enqueue);
            recording.Calms.Enqueue((0, 9 * Second));
            long[] arrivals = [0, 0, 1, 3, 7, 9, 15, 21, 29, 33];
            foreach (int i in _targets.Select(static member => member.Number))
            {
                recording.Hashes.Enqueue(new StoreHash(i, 9, -1, _hashes[i]));
                recording.Watches.Enqueue(new Watched(
                    i, 2, [.. _watches[i].Select(
                        changes => new Delivery((arrivals[changes[0].Revision] * Second) + _delaysNs[i], changes[0].Revision, changes))]));
            }

            _more(recording);
            return new DrillResult(recording, _settings);
        }
    }

    [Fact]
    public void A_true_recording_passes_and_says_what_it_has_not_tested()
    {
        DrillResult result = Result;
        Assert.Empty(result.Anomalies);
        Assert.Empty(result.Unknowns);
        Assert.Equal(("passed", 0, 2, 0, true, true),
            (result.Verdict, result.LostWrites, result.CheckedWrites, result.MissedEvents, result.MembersAgree, result.Linearizable));
        Assert.Contains(result.NotTested, static gap => gap.StartsWith("syncs", StringComparison.Ordinal));
    }

    [Fact]
    public void A_history_that_the_checker_leaves_undecided_is_not_passed()
    {
        _settings = Settings with { CheckLimits = new() { Steps = 1 } };
        Assert.Equal(("unknown", null), (Result.Verdict, Result.Linearizable));
        Assert.StartsWith("linearizability was not decided", Assert.Single(Result.Unknowns), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(LieNames))]
    public void A_false_answer_fails(string lie)
    {
        Change(Lies[lie].Client, Lies[lie].Lie);
        Assert.Contains(Lies[lie].Kind, Result.Anomalies.Select(static anomaly => anomaly.Kind));
    }

    [Fact]
    public void A_write_with_an_unknown_outcome_may_be_there_or_not()
    {
        Add("absent", "write", Prefix + "once/d", "d", 5, 0);
        Array.ForEach(
            ["absent", "b", "delete"], client => Change(client, static call => call with { IsAnswered = false, Outcome = Outcome.Info, Revision = 0 }));
        Assert.Equal(("passed", 0, 1), (Result.Verdict, Result.LostWrites, Result.CheckedWrites));
    }

    [Fact]
    public void A_lost_write_is_not_counted_as_a_stale_read_too()
    {
        Add("early", "write", Prefix + "once/d", "d", 2, 0);
        Change("early", static call => call with { IsEarly = true });
        Add("later", "read", Prefix + "once/d", null, 4, 3);
        Assert.Equal(("failed", 1, 0, 0, false), (Result.Verdict, Result.LostWrites, Result.StaleReads, Result.WrongAnswers, Result.Linearizable));
    }

    [Fact]
    public void Keys_that_another_client_deleted_are_not_lost()
    {
        Array.ForEach(_watches, static watch => watch[6] = [.. watch[6], new(8, B.Key, null, B)]);
        Array.ForEach(_targets, member => Change(member.Name, static call => call with { Found = [Twin, A], Count = 2 }));
        Assert.Equal(("unknown", 0), (Result.Verdict, Result.LostWrites));
        Assert.StartsWith("1 of the drill's keys were deleted", Assert.Single(Result.Unknowns), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, 0, "passed")]
    [InlineData(4, 1, "failed")]
    public void A_read_is_stale_only_when_it_begins_after_the_acknowledgement(int start, int stale, string verdict)
    {
        Add("old", "read", B.Key, null, start, 2);
        Assert.Equal((verdict, stale), (Result.Verdict, Result.StaleReads));
    }

    [Theory]
    [InlineData(1, new[] { 0, 2 })]
    [InlineData(2, new[] { 2 })]
    [InlineData(0, new[] { 0, 1, 1, 2 })]
    [InlineData(0, new[] { 1, 0, 2 })]
    public void A_watch_that_skips_repeats_or_reorders_fails(int missed, int[] events)
    {
        _watches[2] = [.. events.Select(static i => Events[i]), .. Events[3..]];
        Assert.Equal(("failed", missed), (Result.Verdict, Result.MissedEvents));
        Assert.StartsWith("watch at m3", Assert.Single(Result.Anomalies).Example, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_event_that_all_watches_falsify_fails(bool hasPrevious)
    {
        Change wrong = hasPrevious ? Event(End with { Version = 2 }) : Event(Swapped);
        Array.ForEach(_watches, watch => watch[hasPrevious ? 7 : 3] = hasPrevious ? [wrong] : [wrong, Event(Twin)]);
        Assert.Equal("wrong watch", Assert.Single(Result.Anomalies).Kind);
    }

    [Fact]
    public void A_watch_that_fell_silent_has_missed_events()
    {
        _watches[2] = [.. Events[..6]];
        Assert.Equal(["the watch at m3 got only to revision 7 of 9"], Result.Unknowns);
        Assert.Equal(2, Result.MissedEvents);
    }

    [Fact]
    public void Late_events_are_unknown()
    {
        _delaysNs[2] = 9 * Second;
        Assert.StartsWith("m3 delivered 4 of 4 events later", Assert.Single(Result.Unknowns), StringComparison.Ordinal);
        Assert.Equal([0, 0, 9000], Result.Members.Select(static member => member.MaxWatchDelayMs));
    }

    [Theory]
    [InlineData(1, 5, "passed")]
    [InlineData(2, 5, "unknown")]
    [InlineData(9, 12, "passed")]
    public void Errors_count_against_a_member_only_outside_the_faults(int errors, int start, string verdict)
    {
        _calls.AddRange(Enumerable.Range(0, errors).Select(i =>
            new Call($"c{i}", 2, Function.Read, A.Key, null, start * Second, (start + 1) * Second, Outcome.Fail) { Error = "refused" }));
        Assert.Equal((verdict, errors), (Result.Verdict, Result.Members[2].Errors));
    }

    [Fact]
    public void Members_with_different_hashes_fail()
    {
        _hashes[2] = 2;
        Assert.Equal(("HashKV of revision 9 is 1 at m1 and m2, 2 at m3", false), (Assert.Single(Result.Anomalies).Example, Result.MembersAgree));
    }

    [Theory]
    [InlineData("held", 26, 1, "failed")]
    [InlineData("held", 28, 0, "passed")]
    [InlineData("lock", 26, 0, "passed")]
    public void Two_holders_of_one_lock_must_not_overlap(string name, int start, int overlaps, string verdict)
    {
        _holds.Add(new Call("rival", 0, Function.Hold, Prefix + name, null, start * Second, 29 * Second, Outcome.Ok));
        Assert.Equal((verdict, overlaps), (Result.Verdict, Result.OverlappingLocks));
    }

    [Theory]
    [InlineData(22, "passed")]
    [InlineData(24, "unknown")]
    public void The_plan_lease_needs_a_renewal_after_its_fault(int end, string verdict)
    {
        DrillPlan plan = DrillPlan.All.Single(static plan => plan.OutlastsLease);
        _more = recording => recording.Steps.Enqueue(new Step(plan, "kill m2", [1], (21 * Second) + 1, end * Second, WasObserved: true));
        Assert.Equal(verdict, Result.Verdict);
    }

    [Theory]
    [InlineData(99, true)]
    [InlineData(10, false)]
    public void A_lease_has_to_expire_under_a_leader_that_stays(int secondsPerTerm, bool isOverdue)
    {
        Item[] items = [.. Enumerable.Range(2, 20).Select(static i => Put($"k{i}", "v", i) with { Lease = i == 2 ? 5 : 0 })];
        var recording = new Recording(_targets) { StartNs = 0, EndNs = 30 * Second };
        recording.Calls.Enqueue(
            new Call("c", 0, Function.Grant, "lease", null, 0, 1, Outcome.Ok) { IsAnswered = true, Lease = 5, AskedSeconds = 2, GrantedSeconds = 2 });
        Array.ForEach(items, item => recording.Calls.Enqueue(
            new Call(
                "c", 0, item.Lease == 0 ? Function.Write : Function.Attach, item.Key, "v", item.Modified * Second, (item.Modified * Second) + 1, Outcome.Ok)
            {
                IsAnswered = true,
                Lease = item.Lease,
                Revision = item.Modified,
                Term = (ulong)(item.Modified / secondsPerTerm),
            }));
        recording.Watches.Enqueue(new Watched(0, 2, [.. items.Select(static item => new Delivery(0, item.Modified, [Event(item)]))]));
        Assert.Equal(isOverdue ? ["lease did not expire"] : [], new DrillResult(recording, Settings).Anomalies.Select(static anomaly => anomaly.Kind));
    }

    [Fact]
    public void What_was_not_checked_is_unknown()
    {
        _targets[0] = _targets[0] with { Problem = "no leader" };
        Change("read", static call => call with { From = (0, 2) });
        _calls.RemoveAll(static call => call.Client == "m3");
        _holds.Clear();
        Assert.Equal(
            ["m1 was unhealthy", "an answer at url", "the keys could n", "no lock succeede"], Result.Unknowns.Select(static cause => cause[..16]));
        Assert.Equal(("unknown", null), (Result.Verdict, Result.MembersAgree));
    }

    [Fact]
    public void Puts_that_wait_for_their_concern_are_a_pause_although_transactions_commit()
    {
        _more = static recording => recording.Steps.Enqueue(new Step(DrillPlan.All[1], "kill m2", [1], 8 * Second, 10 * Second, WasObserved: true));
        Assert.Equal(22, Result.Faults[0].PauseSeconds);
    }

    [Fact]
    public void A_failover_lasts_from_one_commit_to_the_next_whatever_the_old_leader_acknowledges()
    {
        Add("early", "write", Prefix + "1", "early", 4, 0);
        Change("early", static call => call with { IsEarly = true });
        Sample[] samples = [new(0, 0, MemberState.Leader, 2), new(6 * Second, 1, MemberState.Leader, 3), new(7 * Second, 0, MemberState.Leader, 2)];
        _more = recording => Array.ForEach(samples, recording.Samples.Enqueue);
        Assert.Equal([new Failover(6, "m1", "m2", 3, 4)], Result.Failovers);
    }

    [Theory]
    [InlineData("Kill", "Silent Silent", 3, null)]
    [InlineData("Kill", "Silent Follower", 3, "kept answering")]
    [InlineData("Freeze", "Silent Silent", 2, "stayed the leader")]
    [InlineData("Cut", "Leader Leaderless Leaderless", 3, null)]
    [InlineData("Cut", "Leaderless Leaderless Follower", 3, "still had a leader")]
    [InlineData("Transfer", "Leader", 2, "stayed the leader")]
    [InlineData("Slow", "Leader", 2, "answered about as fast as before, or as the others")]
    public void A_fault_counts_only_when_the_member_shows_it(string fault, string states, int term, string? missing)
    {
        var recording = new Recording(_targets);
        recording.Samples.Enqueue(new Sample(0, 0, MemberState.Leader, 2));
        Array.ForEach(states.Split(' '), state => recording.Samples.Enqueue(new Sample(3 * Second, 0, Enum.Parse<MemberState>(state))));
        recording.Samples.Enqueue(new Sample(4 * Second, 1, MemberState.Follower, term));
        Assert.Equal(missing, FaultEvidence.Missing(recording, Enum.Parse<Fault>(fault), 0, 2 * Second, 5 * Second));
    }

    private static Item Put(string key, string value, long revision) => new(Prefix + key, value, revision, revision, 1, 0);

    private static Change Event(Item item, Item? previous = null) => new(item.Modified, item.Key, item, previous);

    /// <summary>An answered call at m1 that takes a second.</summary>
    private void Add(string client, string function, string key, string? value, int start, long revision, params Item[] found) =>
        _calls.Add(new Call(client, 0, Enum.Parse<Function>(function, ignoreCase: true), key, value, start * Second, (start + 1) * Second, Outcome.Ok)
        {
            IsAnswered = true,
            Revision = revision,
            From = (0, 1),
            Found = found,
            Count = found.Length,
        });

    private void Change(string client, Func<Call, Call> change)
    {
        int place = _calls.FindIndex(call => call.Client == client);
        _calls[place] = change(_calls[place]);
    }
}
