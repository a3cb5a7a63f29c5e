using Veche.Api.Replication;
using Veche.Store.Standby;
using Veche.Store.Tests.Auth;
using static Veche.Store.Tests.Standby.StandbyStates;
using Kind = Veche.Api.Replication.RemoteCluster.Types.Kind;

namespace Veche.Store.Tests.Standby;

/// <summary>What the leader of a standby asks, proposes and reports in each round.</summary>
public sealed class DriverFollowingTests
{
    [Theory]
    [InlineData(Kind.Veche, PromotionChecks.NoAuthRevision, "Fetch Hash")]
    [InlineData(Kind.Etcd, 1UL, "Fetch Hash")]
    [InlineData(Kind.Archive, 1UL, "Fetch")]
    internal void A_new_leader_compares_everything_once_and_then_the_leases_at_its_interval(Kind kind, ulong authRevision, string first)
    {
        using var site = new ScriptedStandby(StandbyOfKind(kind));
        var usual = new FetchRequest { After = 3, MaxBytes = 768 << 10, WaitMs = 100, AuthRevision = 1, AcceptsDeletedRanges = true };
        Assert.Equal(new FetchRequest(usual) { WantsInventory = true, AuthRevision = authRevision }, site.NextRequest());
        Assert.Equal(first, site.Round());
        site.NowMs += 999;
        Assert.Equal(("Fetch", usual), (site.Round(), site.NextRequest()));
        site.NowMs++;
        Assert.Equal(("Fetch", new FetchRequest(usual) { WantsInventory = true }), (site.Round(), site.NextRequest()));
    }

    [Fact]
    public void A_silent_source_breaks_the_standby_only_after_the_limit_since_its_last_answer()
    {
        using var site = new ScriptedStandby();
        for (int outage = 0; outage < 2; outage++)
        {
            Assert.Equal("Fetch Wait(250)", site.Round(loses: "Fetch"));
            site.NowMs += StandbyDriver.MaxSilenceMs;
            site.Round(loses: "Fetch");
            Assert.Equal(("lost", false), site.Health);
            site.NowMs++;
            site.Round(loses: "Fetch");
            Assert.Equal(("lost", true), site.Health);
            Assert.Equal("Fetch Hash", site.Round());
            Assert.Equal((null, false), site.Health);
        }
    }

    [Fact]
    public void Another_cluster_at_the_address_is_neither_followed_nor_registered_with()
    {
        using var site = new ScriptedStandby { SourceState = Primary() };
        Assert.Equal("Fetch Wait(250)", site.Round(report => report.ClusterId = 9));
        AssertSays("is cluster 9 now, not 1", site.Driver.Problem);
        Assert.True(site.Driver.IsBroken);
    }

    [Fact]
    public void A_new_source_is_compared_and_inherits_no_problem()
    {
        using var site = new ScriptedStandby();
        site.Round();
        site.Source.Put("c", "1");
        site.Round(loses: "Changes");
        site.Do(new() { Follow = new() { Source = Remote(3) } });
        site.NextRequest();
        Assert.Equal((null, false), site.Health);
        Assert.Equal("Fetch Hash Changes", site.Round());
    }

    [Theory]
    [InlineData(-1, null)]
    [InlineData(0, 100_000L)]
    [InlineData(30, 99_970L)]
    public void The_host_hears_how_old_each_report_is(long ageMs, long? asOfMs)
    {
        using var site = new ScriptedStandby();
        site.Round(report => report.AgeMs = ageMs);
        Assert.Equal([new SourceContact(3, 100_000, asOfMs)], site.Contacts);
    }

    [Fact]
    public void A_failed_registration_is_shown_and_retried_at_the_interval_until_the_source_lists_the_standby()
    {
        using var site = new ScriptedStandby { SourceState = Primary() };
        Assert.Equal("Fetch Hash Attach", site.Round());
        Assert.Equal(new StandbyStep.Attach(Remote(1), Remote(OwnId)), site.Last<StandbyStep.Attach>());
        Assert.Equal("Fetch Attach", site.Round(loses: "Attach"));
        site.NowMs += 999;
        Assert.Equal("Fetch", site.Round());
        Assert.Equal(("cannot register with the source: lost", false), site.Health);
        site.NowMs++;
        Assert.Equal("Fetch Attach", site.Round(loses: "Attach"));
        site.SourceState.Standbys.Add(Remote(OwnId));
        Assert.Equal("Fetch", site.Round());
        Assert.Null(site.Driver.Problem);
    }

    [Fact]
    public void A_standby_learns_all_siblings_and_new_members_of_its_source_in_one_round()
    {
        using var site = new ScriptedStandby();
        site.SourceState.Standbys.Add(Remotes(2));
        Assert.Equal("Fetch Hash SetStandby SetStandby Follow", site.Round(report => report.Endpoints.Add(["http://site1", "no url", "http://new"])));
        Assert.Equal(["http://site1", "http://new"], site.State.Source.Endpoints);
        Assert.Equal([Remote(10, isIndirect: true), Remote(11, isIndirect: true)], site.State.Standbys);
    }

    [Fact]
    public void The_chain_above_a_standby_is_bounded_and_ends_at_a_ring()
    {
        using var site = new ScriptedStandby { SourceState = StandbyOf(3).Knowing(Remote(OwnId)) };
        site.Round(report => report.Upstream.Add(Remotes(20).Select(static remote => remote.ClusterId)));
        Assert.Equal<ulong>([1, 10, 11, 12, 13, 14, 15, 16, 17], site.Driver.Upstream);
        site.Round(report => report.Upstream.Add([3, OwnId, 1]));
        Assert.Equal<ulong>([1, 3], site.Driver.Upstream);
        AssertSays("in a ring", site.Driver.Problem);
    }

    [Theory]
    [InlineData(Kind.Etcd, "has an alarm")]
    [InlineData(Kind.Veche, "'veche standby status' there")]
    internal void A_problem_of_the_source_breaks_the_standby(Kind kind, string problem)
    {
        using var site = new ScriptedStandby(StandbyOfKind(kind));
        site.Round(report => report.Problem = "has an alarm");
        AssertSays(problem, site.Driver.Problem);
        Assert.True(site.Driver.IsBroken);
    }

    [Theory]
    [InlineData(6UL, 0UL, false, false)]
    [InlineData(7UL, 7UL, false, false)]
    [InlineData(7UL, 0UL, false, true)]
    [InlineData(8UL, 7UL, true, true)]
    [InlineData(10UL, 10UL, false, true)]
    public void A_demoted_primary_resumes_once_the_attempt_is_over(ulong generation, ulong attempt, bool isAborting, bool resumes)
    {
        using var site = new ScriptedStandby(new(StandbyOf(1)) { YieldedToAttempt = 7 });
        Takeover? takeover = attempt == 0 ? null : new() { Attempt = attempt, IsAborting = isAborting };
        site.SourceState = new(StandbyOf(OwnId)) { Generation = generation, Takeover = takeover };
        Assert.Equal(0, site.NextRequest().WaitMs);
        Assert.Equal(resumes ? "Fetch Resume Wait(20)" : "Fetch Wait(20)", site.Round());
    }

    [Fact]
    public void A_demoted_primary_adopts_the_new_epoch_before_it_learns_addresses_or_looks_for_rings()
    {
        using var site = new ScriptedStandby(new(StandbyOf(1)) { YieldedToAttempt = 7 });
        site.SourceState = StandbyOf(OwnId, Planned(9, 3)).Knowing(Remote(OwnId));
        var chain = new SourceReport { Endpoints = { "http://site1", "http://new" }, Upstream = { OwnId } };
        Assert.Equal("Fetch Hash Changes Wait(20)", site.Round(report => report.MergeFrom(chain)));
        Assert.Equal(StandbyOf(1, Planned(9, 3)), site.State);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Only_a_complete_report_replaces_users_and_only_its_inventory_revokes_leases(bool isComplete, bool hasInventory)
    {
        using var site = new ScriptedStandby(writes: store => ScriptedStandby.GrantLeases(store, 1, 2));
        ScriptedStandby.GrantLeases(site.Source, 3, 4, 5);
        site.Source.Put("a", "1", lease: 3);
        site.Source.DoAll([new() { LeaseRevoke = new() { ID = 2 } }, new() { LeaseRevoke = new() { ID = 3 } }]);
        site.Source.Auth(AuthCommands.AddUser("alice"));
        site.Round(report => (report.Revision, report.HasInventory) = (isComplete ? 3 : 4, hasInventory));

        StandbyCommand.Types.Changes changes = site.Last<StandbyStep.Propose>().Command.Changes;
        long[] revoked = isComplete && hasInventory ? [2, 3] : [];
        long[] all = [1, 2, 3, 4, 5];
        Assert.Equal([4, 5], changes.Granted.Select(static lease => lease.Id));
        Assert.Equal(revoked, changes.Revoked);
        Assert.Equal(all.Except(revoked), site.Own.Store.Leases().Select(static lease => lease.Id));
        Assert.Equal(isComplete, site.Own.Store.Auth.Users.ContainsKey("alice"));
    }

    [Fact]
    public void Lost_changes_are_a_problem_unless_the_role_has_changed()
    {
        using var site = new ScriptedStandby();
        site.Source.Put("c", "1");
        Assert.Equal("Fetch Hash Changes Wait(250)", site.Round(loses: "Changes"));
        Assert.Equal(("lost", false), site.Health);
        Assert.True(site.NextRequest().WantsInventory);
        site.Do(new() { Follow = new() { Source = Remote(1) } });
        Assert.Equal("Fetch Changes", site.Round());
        Assert.Equal((null, false), site.Health);
    }

    [Fact]
    public void A_command_is_split_only_above_the_limit_and_begins_anew_after_a_lost_fragment()
    {
        using var whole = new ScriptedStandby();
        whole.Source.Put("c", "1");
        whole.Round();
        int size = whole.Last<StandbyStep.Propose>().Command.CalculateSize();
        foreach ((int limit, string step, int count) in new[] { (size, "Changes", 1), (size - 1, "Fragment", 2), (1, "Fragment", size) })
        {
            using var site = new ScriptedStandby(options: usual => usual with { MaxCommandBytes = limit });
            site.Source.Put("c", "1");
            Assert.Equal($"Fetch Hash {step} Wait(250)", site.Round(loses: step));
            Assert.Equal($"Fetch {string.Join(' ', Enumerable.Repeat(step, count))}", site.Round());
            Assert.Equal("c=1", site.Own.Keys("c"));
        }
    }
}
