using Veche.Raft;
using Veche.Replica.Autopilot;
using static Veche.Replica.Tests.Autopilot.Processes;

namespace Veche.Replica.Tests.Autopilot;

/// <summary>Who a process is after its start, and how it becomes a member. It draws the ids 7, 8 and so on.</summary>
public sealed class AutopilotStartTests
{
    private static readonly AutopilotReport[] Founders = [.. "ace".Select(Spare)];

    private readonly MemoryDirectory _directory = new();
    private readonly AutopilotDriver _driver;
    private ulong _lastId = 6;

    public AutopilotStartTests() => _driver = new AutopilotDriver(_directory, () => new MemberId(++_lastId), static (_, failure) => throw failure);

    [Theory]
    [InlineData("Spare", "", 1)]
    [InlineData("Promised", "", 1)]
    [InlineData("Member", "1 is Removed, 1 goes aside, 7 is Spare", 7)]
    [InlineData("Removed", "1 goes aside, 7 is Spare", 7)]
    public void A_process_without_data_keeps_its_id_only_if_it_never_was_a_member(string phase, string changes, int id)
    {
        _directory.Saved = Member('a').State with { Phase = Enum.Parse<AutopilotPhase>(phase), KnowsCluster = true };
        _driver.Open(static _ => null);
        Assert.Equal((changes, id, true), (string.Join(", ", _directory.Changes), (int)_driver.State.Id.Value, _driver.State.KnowsCluster));
    }

    [Theory]
    [InlineData('a', Cluster, 3)]
    [InlineData('b', Cluster, 0)]
    [InlineData('a', Cluster + 1, 0)]
    public void The_data_decides_who_a_process_is(char owner, ulong cluster, int knownMembers)
    {
        _directory.Saved = Member('a').State;
        _driver.Open(_ => new StoredMember(IdOf(owner), cluster));
        Assert.Equal((IdOf(owner), cluster, knownMembers), (_driver.State.Id, _driver.State.ClusterId, _driver.KnownMembers(null).Count()));
        Assert.Empty(_directory.Changes);
    }

    [Fact]
    public void Half_of_a_member_waits_as_a_new_spare_and_is_put_aside_once()
    {
        _directory.Saved = Member('a').State;
        _driver.Open(static _ => new StoredMember(IdOf('a'), Cluster, "the log is missing"));
        Assert.Equal(new AutopilotState(new MemberId(7)) { KnowsCluster = true }, _driver.State);
        AssertSays("the log is missing", Round(Member('b')));
        AutopilotReport host = Member('b') with { Members = [At('b'), new(_driver.State.Id, "a")] };
        Round(host);
        Assert.True(_directory.Saved.IsMemberOf(Cluster));
        Round(host);
        Assert.Equal(["1 is Removed", "1 goes aside", "7 is Member"], _directory.Changes);
    }

    [Theory]
    [InlineData("token", true, true)]
    [InlineData("token", false, false)]
    [InlineData("other", true, false)]
    public void A_spare_remembers_that_its_cluster_has_entries(string token, bool hasEntries, bool knows)
    {
        _driver.Open(static _ => null);
        Round(Member('b') with { Token = token, HasEntries = hasEntries });
        Round();
        Assert.Equal(knows, _directory.Saved is { KnowsCluster: true });
    }

    [Fact]
    public void A_spare_joins_with_what_the_member_that_lists_it_knows()
    {
        AutopilotState spare = new(IdOf('d'));
        AutopilotReport host = Member('b', "abcd") with { State = Member('b').State with { Switches = 3 } };
        AssertSays("this process is a spare until the cluster adds it", Bootstrap.OfSpare(spare, Options, Answers("b")));
        Assert.Null(Bootstrap.OfSpare(spare, Options, new Survey([host with { Token = "other" }])).State);
        Assert.Equal(
            spare with { Phase = AutopilotPhase.Member, ClusterId = Cluster, Members = host.Members, Joins = true, MemberAt = 10, Switches = 3 },
            Bootstrap.OfSpare(spare, Options, Answers("a", host)).State);
    }

    [Fact]
    public void Founding_takes_enough_distinct_processes_with_equal_settings()
    {
        static void AssertWaits(string why, params AutopilotReport[] others) =>
            AssertSays($"no cluster is founded: {why}", Bootstrap.OfSpare(Spare('a').State, Options, new Survey([Spare('b'), .. others])));

        AssertWaits("c know of one", Spare('a'), Spare('c') with { MayFound = false });
        AssertWaits("c know of one", Spare('a'), Member('c') with { Token = "other" });
        AssertWaits("c want another size", Spare('a'), Spare('c') with { Size = 5 });
        AssertWaits("two processes advertise the same address", Spare('a'), Spare('c') with { Address = "b" });
        AssertWaits("b, c run on copies", Spare('a'), Spare('b') with { Address = "c" });
        AssertWaits("this process answers at none of the seeds", Spare('c'), Spare('d'));
        AssertWaits("it takes 3 processes, and the seeds lead to 2", Spare('a'));
    }

    [Fact]
    public void The_first_addresses_promise_to_the_same_cluster_one_after_another()
    {
        var survey = new Survey([Spare('f'), Promised('e'), Spare('c'), Spare('a')]);
        AutopilotState promised = Bootstrap.OfSpare(Spare('a').State, Options, survey).State!;
        Assert.Equal((Promised('e').State.ClusterId, (long?)0), (promised.ClusterId, promised.MemberAt));
        AssertSays("this process is a spare; a, c, e found", Bootstrap.OfSpare(Spare('f').State, Options with { Address = "f" }, survey));
    }

    [Fact]
    public void A_founder_gives_up_its_promise_only_when_another_cannot_make_it()
    {
        static Survey With(params AutopilotReport[] others) => new([Promised('a'), Promised('e'), .. others]) { Seeded = ["a", "c", "e"] };
        static AutopilotPhase? Next(Survey survey) => Bootstrap.OfFounder(Promised('a').State, survey).State?.Phase;

        Assert.Null(Next(With()));
        Assert.Null(Next(With() with { Seeded = ["a", "e"], SilentSeeds = ["x"] }));
        Assert.Null(Next(With(Spare('c'), Spare('f'))));
        Assert.Null(Next(With(Spare('c'), Spare('f') with { Address = "e" })));
        Assert.Equal(AutopilotPhase.Removed, Next(With() with { Seeded = ["a", "e"] }));
        Assert.Equal(AutopilotPhase.Removed, Next(With(Spare('f') with { Address = "c" })));
        Assert.Equal(AutopilotPhase.Removed, Next(With(Spare('c'), Spare('d'))));
        Assert.Equal(AutopilotPhase.Removed, Next(With(Spare('c') with { Size = 5 })));
        Assert.Equal(AutopilotPhase.Removed, Next(With(Spare('c') with { State = Promised('c').State with { ClusterId = 2 } })));
        Assert.Equal(AutopilotPhase.Member, Next(new Survey([Spare('e') with { State = Promised('e').State with { Phase = AutopilotPhase.Member } }])));
    }

    [Fact]
    public void A_founding_has_failed_only_when_most_founders_are_emptied_before_the_first_entry()
    {
        AutopilotState founder = Member('a').State;
        MemberView empty = View() with { HasEntries = false };
        AutopilotReport[] lost = [Member('a') with { HasEntries = false }, Spare('b'), Spare('c')];
        Assert.Equal(DepartureReason.FoundersLost, Departure.Of(founder, empty, new Survey(lost)));
        Assert.True(Bootstrap.HasFailed(founder, empty, new Survey([.. lost, Member('d', cluster: 5)])));
        Assert.False(Bootstrap.HasFailed(founder, empty, Answers("d", lost)));
        Assert.False(Bootstrap.HasFailed(founder with { Joins = true }, empty, new Survey(lost)));
        Assert.False(Bootstrap.HasFailed(founder, View(), new Survey(lost)));
        Assert.False(Bootstrap.HasFailed(founder, empty, new Survey(lost[..2])));
        Assert.False(Bootstrap.HasFailed(founder, empty, new Survey(lost) { WithoutAutopilot = [IdOf('c')] }));
    }

    private static AutopilotReport Promised(char address) =>
        Spare(address) with { State = Bootstrap.OfSpare(Spare(address).State, Options with { Address = $"{address}" }, new Survey(Founders)).State! };

    private AutopilotStep Round(params AutopilotReport[] reports) => _driver.Next(Options, view: null, new Survey(reports), pauses: null, nowNs: 0);
}
