using Veche.Api.Replication;
using Veche.Store.Standby;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>The steps of a planned promotion, its pauses, and the reason that it gives for an abort.</summary>
public sealed class DriverTakeoverTests
{
    [Fact]
    public void Each_step_is_limited_to_the_time_that_is_left_and_gateways_do_not_delay_a_Veche_source()
    {
        using var site = new ScriptedStandby(new(TakingOver()) { Gateways = { new Gateway { Name = "idle" } } });
        site.Before["Fence"] = () => site.NowMs += 999;
        Assert.Equal("Fetch Hash Fence", site.Round());
        site.Before["Fetch"] = () => site.NowMs += 5;
        Assert.Equal("Fetch Promote Wait(50)", site.Round());
        var demote = new StandbyCommand.Types.Demote { Successor = Remote(OwnId), Attempt = 5, EpochId = 1 };
        Assert.Equal(new StandbyStep.Fence(Remote(1), demote, 1000) { LimitMs = 1000, Revision = 3 }, site.Last<StandbyStep.Fence>());
        Assert.True(site.Last<StandbyStep.Fetch>() is { LimitMs: 1, Request: { IsFinal: true, WaitMs: 0 } });
        Assert.Equal(1, site.Last<StandbyStep.Propose>().LimitMs);
        Assert.Equal(Planned(42, 3), site.State.History[^1]);
    }

    [Theory]
    [InlineData("Fence", "cannot fence the source: lost")]
    [InlineData("Fetch", "lost")]
    [InlineData("Hash", "cannot hash the source: lost")]
    [InlineData("Promote", "lost")]
    public void At_its_deadline_an_attempt_is_aborted_with_the_last_obstacle(string lost, string obstacle)
    {
        using var site = new ScriptedStandby(TakingOver(comparesHashes: true), writes: _ => { });
        site.Source.Put("a", "1");
        site.Round(loses: lost);
        Assert.EndsWith($"{lost} Wait(50)", site.Round(loses: lost), StringComparison.Ordinal);
        site.NowMs += 1000;
        Assert.Equal("AbortTakeover Wait(50)", site.Round());
        Assert.Equal($"not done within 1000 ms: {obstacle}", site.State.AbortReason);
        Assert.Equal("Unfence Wait(250)", site.Round(loses: "Unfence"));
        Assert.Equal("cannot lift the source's fence: lost", site.Driver.Problem);
        Assert.Equal("Unfence EndTakeover", site.Round());
    }

    [Fact]
    public void A_standby_that_is_behind_pauses_only_after_a_report_without_revisions()
    {
        using var site = new ScriptedStandby(TakingOver());
        site.Before["Fence"] = () => site.Source.Put("c", "1");
        site.Round();
        Assert.Equal("Fetch Changes", site.Round(report => report.Revision = 5));
        Assert.Equal("Fetch Wait(50)", site.Round(report => report.Revision = 5));
    }

    [Fact]
    public void A_history_that_was_not_compared_yet_is_hashed_before_the_promotion()
    {
        using var site = new ScriptedStandby(TakingOver()) { SourceHashesKeys = false };
        site.Before["Fence"] = () => site.Source.Compact(site.Source.Put("c", "1").Header.Revision);
        site.Round();
        site.Round(loses: "Fetch");
        Assert.Equal("Fetch HashKeys Changes Hash Promote Wait(50)", site.Round());
    }

    [Fact]
    public void A_source_is_fenced_only_right_after_a_comparison()
    {
        using var site = new ScriptedStandby(TakingOver()) { SourceHashesKeys = false };
        site.Source.Compact(site.Source.Put("c", "1").Header.Revision);
        Assert.Equal("Fetch HashKeys Changes", site.Round());
        Assert.Equal("Fetch Hash Wait(50)", site.Round(loses: "Hash"));
        Assert.Equal("Fetch Hash Fence Wait(50)", site.Round(loses: "Fence"));
        Assert.Equal("Fetch Hash Fence", site.Round());
    }

    [Fact]
    public void A_source_that_went_back_is_not_fenced()
    {
        using var site = new ScriptedStandby(TakingOver());
        Assert.Equal("Fetch AbortTakeover Wait(50)", site.Round(report => report.Revision = 2));
        AssertSays("the source was found at revision 2", site.State.AbortReason);
    }

    [Fact]
    public void Another_number_of_keys_aborts_at_once()
    {
        using var site = new ScriptedStandby(TakingOver());
        site.Round();
        Assert.Equal("Fetch AbortTakeover Wait(50)", site.Round(report => report.Keys++));
        AssertSays("the source has 3 keys at revision 3, and this cluster 2", site.State.AbortReason);
    }

    [Fact]
    public void Numbers_of_keys_at_different_revisions_are_not_compared()
    {
        using var site = new ScriptedStandby(TakingOver(), PutLeasedKey);
        site.Round();
        site.Round(loses: "Fetch");
        site.Before["Hash"] = () =>
        {
            site.Source.Delete("leased");
            site.CatchUp();
        };
        site.Round(loses: "Promote");
        Assert.False(site.State.Takeover.IsAborting);
    }

    [Fact]
    public void A_write_past_the_fence_is_found_behind_an_expiry()
    {
        using var site = new ScriptedStandby(TakingOver(), PutLeasedKey);
        site.Round();
        site.Source.DoAll([new() { LeaseRevoke = new() { ID = 1 } }, StoreHarness.PutOf("a", "1")]);
        site.Round();
        AssertSays("a client wrote revision 4 past the fence", site.State.AbortReason);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Lenient_keep_alives_are_inherited(bool isLenient)
    {
        using var site = new ScriptedStandby(TakingOver());
        site.Round();
        site.Round(report => report.AcceptsAnyKeepAlive = isLenient);
        Assert.Equal(isLenient, site.State.History[1].AcceptsAnyKeepAlive);
    }

    [Fact]
    public void A_promotion_clears_an_earlier_problem()
    {
        using var site = new ScriptedStandby();
        site.Round(loses: "Fetch");
        site.Do(new() { BeginTakeover = new() { TimeoutMs = 1000 } });
        site.Round();
        site.Round();
        Assert.Equal((ClusterRole.Primary, null), (site.State.Role, site.Driver.Problem));
    }

    private static StandbyState TakingOver(bool comparesHashes = false) =>
        new(StandbyOf(1)) { Takeover = new() { Attempt = 5, TimeoutMs = 1000, ComparesHashes = comparesHashes } };

    private static void PutLeasedKey(StoreHarness store)
    {
        ScriptedStandby.GrantLeases(store, 1);
        store.Put("leased", "1", lease: 1);
    }
}
