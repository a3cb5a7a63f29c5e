using Veche.Raft;
using Veche.Replica.Autopilot;
using Veche.Replica.Tests.Autopilot;

namespace Veche.Replica.Tests;

/// <summary>What the driver remembers between rounds, and does to its directory.</summary>
public sealed class AutopilotDriverTests
{
    private const ulong Cluster = 77;

    private static readonly AutopilotOptions Options = new("a", "token", 3, [], TimeSpan.FromMinutes(10));
    private static readonly MemberAddress[] Members = [new(new MemberId(1), "a"), new(new MemberId(2), "b"), new(new MemberId(3), "c")];

    private readonly MemoryDirectory _folder = new();
    private readonly AutopilotDriver _driver;

    public AutopilotDriverTests() => _driver = new AutopilotDriver(_folder, static () => new MemberId(9), static (_, failure) => throw failure);

    [Theory]
    [InlineData(Cluster, true, true)]
    [InlineData(Cluster, false, false)]
    [InlineData(Cluster + 1, true, false)]
    public void Half_of_a_member_is_touched_only_when_its_cluster_has_added_the_process_anew(ulong cluster, bool isAdded, bool joins)
    {
        _driver.Open(static _ => new StoredMember(Members[0].Id, Cluster, "the log is missing"));
        AutopilotReport peer = ReportOf(Members[1], cluster) with { Members = isAdded ? [Members[1], new(_driver.State.Id, "a")] : Members };
        _driver.Next(Options, view: null, new Survey([peer]), pauses: null, nowNs: 0);
        Assert.Equal(joins ? ["1 is Removed", "1 goes aside", "9 is Member"] : [], _folder.Changes);
    }

    [Theory]
    [InlineData(Cluster, false, false)]
    [InlineData(Cluster + 1, false, true)]
    [InlineData(Cluster + 1, true, false)]
    public void A_request_to_leave_counts_only_for_this_process_and_beside_another_history(ulong cluster, bool isLeftOver, bool leaves)
    {
        _folder.IsAskedToLeave = isLeftOver;
        _driver.Open(static _ => new StoredMember(Members[0].Id, Cluster));
        _folder.IsAskedToLeave |= !isLeftOver;
        _driver.Next(Options, ViewOf(Members), new Survey([ReportOf(Members[1], cluster)]), pauses: null, nowNs: 0);
        Assert.Equal((leaves, false), (_driver.State.Phase == AutopilotPhase.Removed, _folder.IsAskedToLeave));
    }

    [Fact]
    public void An_emptied_member_that_no_seed_names_is_asked_until_the_cluster_has_its_size()
    {
        _driver.Open(static _ => new StoredMember(Members[0].Id, Cluster));
        AutopilotReport spare = ReportOf(Members[2], 0) with { State = new AutopilotState(new MemberId(4)), HasEntries = false };
        MemberAddress[] replaced = [.. Members[..2], new(new MemberId(5), "d")];
        foreach ((MemberAddress[] members, bool isAsked) in new[] { (Members, true), (Members[..2], true), (replaced, false) })
        {
            _driver.Next(Options, ViewOf(members), new Survey([spare]), pauses: null, nowNs: 0);
            Assert.Equal(isAsked, _driver.KnownMembers(ViewOf(members)).Contains(Members[2]));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_that_has_just_joined_is_not_removed_on_the_word_of_a_side_without_a_leader(bool isLeaderless)
    {
        AutopilotState joined = ReportOf(Members[0], Cluster).State with { Joins = true, MemberAt = 20 };
        AutopilotReport other = ReportOf(Members[1], Cluster) with { CommitIndex = 60, Members = Members[1..], IsLeaderless = isLeaderless };
        Assert.Equal(isLeaderless, Departure.Of(joined, ViewOf(Members) with { HasEntries = false }, new Survey([other])) is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_founder_keeps_its_id_while_a_seed_may_have_the_directory_of_another(bool isSeedSilent)
    {
        AutopilotReport spare = ReportOf(Members[1], 0) with { State = new AutopilotState(new MemberId(4)), HasEntries = false };
        var survey = new Survey([spare]) { SilentSeeds = isSeedSilent ? ["c"] : [] };
        Assert.Equal(isSeedSilent, Departure.Of(ReportOf(Members[0], Cluster).State, ViewOf(Members[..2]) with { HasEntries = false }, survey) is null);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("the log is missing")]
    public void A_spare_that_was_removed_before_it_joined_is_added_only_under_a_new_id(string? missing)
    {
        ulong ids = 3;
        var spare = new AutopilotDriver(new MemoryDirectory(), () => new MemberId(++ids + 10), static (_, failure) => throw failure);
        spare.Open(_ => missing is null ? null : new StoredMember(Members[2].Id, Cluster, missing));
        MemberId removed = spare.State.Id;
        AutopilotOptions spares = Options with { Address = "c" };
        MemberView view = ViewOf(Members[..2]) with { Leader = Members[0].Id, HasRemoved = id => id == removed };
        AutopilotReport[] voters = [.. Members[..2].Select(static voter => ReportOf(voter, Cluster) with { AppliedIndex = 10 })];
        _driver.Open(static _ => new StoredMember(Members[0].Id, Cluster));
        AutopilotStep Lead() =>
            _driver.Next(Options, view, new Survey([.. voters, spare.Report(spares, null, voters[0].Status)]) { Seeded = ["c"] }, pauses: null, nowNs: 0);

        Assert.Null(Lead().Change);
        AutopilotReport told = AutopilotReport.Read(new MemoryStream(_driver.Report(Options, view, voters[0].Status).Write()));
        spare.Next(spares, view: null, new Survey([told]), pauses: null, nowNs: 0);
        Assert.Equal(spare.State.Id, Assert.Single(Lead().Change!.Operations).Member);
    }

    private static MemberView ViewOf(MemberAddress[] members) =>
        new(Configuration.Of(members.Select(static member => member.Id)), members, MemberId.None, 2, 10) { IsCommitted = true, HasEntries = true };

    private static AutopilotReport ReportOf(MemberAddress member, ulong cluster) => new(
        new AutopilotState(member.Id) { Phase = AutopilotPhase.Member, ClusterId = cluster }, "token", member.Address, 3, new(AutopilotActivity.Idle, string.Empty))
    {
        HasEntries = true,
    };
}
