using Veche.Api.Replication;
using Veche.Store.Standby;
using Veche.Store.Tests.Auth;
using static Veche.Store.Tests.Standby.StandbyStates;
using Kind = Veche.Api.Replication.RemoteCluster.Types.Kind;

namespace Veche.Store.Tests.Standby;

/// <summary>Which proof a standby needs that its source continues its history, and what it does without one.</summary>
public sealed class DriverContinuityTests
{
    private const long LargeBytes = (256 << 20) + 1;

    [Theory]
    [InlineData(LargeBytes, true, true, "Fetch")]
    [InlineData(LargeBytes - 1, true, true, "Fetch Hash")]
    [InlineData(LargeBytes, false, true, "Fetch Hash")]
    [InlineData(LargeBytes, true, false, "Fetch Hash")]
    public void Two_fingerprints_are_proof_enough_only_for_a_large_store(long usedBytes, bool hasOwn, bool hasTheirs, string steps)
    {
        using var site = new ScriptedStandby(writes: hasOwn ? null : PutAndCompact, usedBytes: usedBytes);
        Assert.Equal(steps, site.Round(report => report.Fingerprint = hasTheirs ? report.Fingerprint : 0));
    }

    [Theory]
    [InlineData(ClusterRole.Copying, 3, "still copying")]
    [InlineData(ClusterRole.Fenced, 3, "has been replaced")]
    [InlineData(ClusterRole.Standby, 2, "found at revision 2")]
    internal void A_source_that_is_itself_a_standby_may_recover_and_is_then_hashed_whatever_its_size(ClusterRole role, long revision, string problem)
    {
        using var site = new ScriptedStandby(usedBytes: LargeBytes);
        StandbyState state = StandbyOf(3).InRole(role).Knowing(Remote(OwnId));
        Assert.Equal("Fetch Wait(250)", site.Round(report => (report.State, report.Revision) = (state, revision)));
        AssertSays(problem, site.Driver.Problem);
        Assert.False(site.Driver.IsBroken);
        Assert.Empty(site.Contacts);
        Assert.Equal("Fetch Hash", site.Round());
    }

    [Theory]
    [InlineData(7, false)]
    [InlineData(0, false)]
    [InlineData(8, true)]
    public void A_source_whose_log_has_forked_is_hashed_whatever_its_size_and_without_an_outage(ulong runId, bool isHashed)
    {
        using var site = new ScriptedStandby(usedBytes: LargeBytes);
        site.Round(LedBy(7));
        Assert.Equal(isHashed, site.Round(LedBy(runId)).Contains(nameof(StandbyStep.Hash), StringComparison.Ordinal));

        // A lineage of one term: first index, term, run id.
        static Action<SourceReport> LedBy(ulong runId) => report =>
        {
            report.Lineage = Google.Protobuf.ByteString.CopyFrom([.. BitConverter.GetBytes(1L), .. BitConverter.GetBytes(2L), .. BitConverter.GetBytes(runId)]);
            report.AppliedIndex = 5;
        };
    }

    [Fact]
    public void An_archive_that_is_behind_may_only_be_late()
    {
        using var site = new ScriptedStandby(StandbyOfKind(Kind.Archive));
        Assert.Equal(("Fetch Wait(250)", false), (site.Round(report => report.Revision = 2), site.Driver.IsBroken));
    }

    /// <summary>It may hold a salvage of another history, which has reached the same revision.</summary>
    [Fact]
    public void An_archive_that_is_compacted_at_the_standbys_revision_is_hashed()
    {
        using var site = new ScriptedStandby(StandbyOfKind(Kind.Archive));
        string Round() => site.Round(static report => (report.Fingerprint, report.CompactRevision, report.Revision) = (0, 3, 4));
        Assert.Contains("Hash", Round() + Round(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_standby_has_nothing_to_compare()
    {
        using var site = new ScriptedStandby(writes: _ => { });
        Assert.Equal("Fetch", site.Round());
    }

    [Fact]
    public void A_primary_that_went_back_is_never_followed_again_and_is_told_so()
    {
        using var site = new ScriptedStandby();
        Assert.Equal("Fetch Follow Attach Wait(250)", site.Round(report => report.Revision = 2, loses: "Follow"));
        Assert.True(site.Driver.IsBroken);
        Assert.Equal("Fetch Follow Attach Wait(250)", site.Round());
        Assert.Equal(new FetchRequest(), site.NextRequest());
        Assert.Equal("Fetch Attach Wait(250)", site.Round());
        string divergence = site.State.Source.Divergence;
        AssertSays("found at revision 2, behind this cluster's 3", divergence);
        Assert.Equal(Remote(OwnId, divergence), site.Last<StandbyStep.Attach>().Standby);
        site.Round(loses: "Fetch");
        Assert.Equal((divergence, true), site.Health);
    }

    [Fact]
    public void A_compacted_source_breaks_the_standby_without_a_divergence_and_still_shows_the_lag()
    {
        using var site = new ScriptedStandby();
        Assert.Equal(("Fetch Wait(250)", true), (site.Round(report => report.IsCompacted = true), site.Driver.IsBroken));
        Assert.Single(site.Contacts);
    }

    [Theory]
    [InlineData(Kind.Veche, false, "Fetch Follow Attach Wait(250)")]
    [InlineData(Kind.Veche, true, "Fetch Wait(250)")]
    [InlineData(Kind.Etcd, false, "Fetch Wait(250)")]
    internal void Only_a_Veche_source_that_lost_an_epoch_counts_as_restored(Kind kind, bool hasOwnEpoch, string steps)
    {
        using var site = new ScriptedStandby(new(StandbyOfKind(kind)) { History = { Planned(8, 2) } });
        site.SourceState = (hasOwnEpoch ? Primary(Forced(9, 2)) : Primary()).Knowing(Remote(OwnId));
        Assert.Equal((steps, true), (site.Round(report => report.IsCompacted = true, loses: "Follow"), site.Driver.IsBroken));
        Assert.Empty(site.Contacts);
    }

    [Theory]
    [InlineData(Kind.Veche, 2, 3)]
    [InlineData(Kind.Veche, 3, 3)]
    [InlineData(Kind.Etcd, 2, 3)]
    [InlineData(Kind.Etcd, 3, 4)]
    [InlineData(Kind.Etcd, 4, 4)]
    internal void Revisions_wait_for_the_hash_unless_the_source_can_no_longer_compute_it(Kind kind, long compacted, long reached)
    {
        using var site = new ScriptedStandby(StandbyOfKind(kind));
        site.Source.Put("c", "1");
        site.Source.Compact(compacted);
        string steps = kind == Kind.Etcd ? "Fetch Changes" : "Fetch HashKeys Changes";
        Assert.Equal((steps, reached, compacted), (site.Round(), site.Own.Store.CurrentRevision, site.Own.Store.CompactRevision));
        Assert.Empty(site.Driver.Upstream);
        Assert.Equal(reached == 3 ? "Fetch Hash Changes" : "Fetch Hash", site.Round());
    }

    [Theory]
    [InlineData(Kind.Veche, false)]
    [InlineData(Kind.Veche, true)]
    [InlineData(Kind.Archive, true)]
    internal void A_restored_source_that_is_compacted_past_the_standby_is_found_before_its_revisions_are_applied(Kind kind, bool isOwnCompacted)
    {
        int stores = 0;
        using var site = new ScriptedStandby(StandbyOfKind(kind), store =>
        {
            store.DoAll([StoreHarness.PutOf("a", $"{++stores}"), StoreHarness.PutOf("b", "1")]);
            store.Compact(isOwnCompacted ? 3 : 2);
            store.Store.Tidy();
        });
        CompactPastTheStandby(site.Source);
        site.Round();
        Assert.Equal((3, SourceChecks.HistoryDiffers), (site.Own.Store.CurrentRevision, site.State.Source.Divergence));
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    public void A_restored_sources_compaction_does_not_erase_the_standbys_history(long compacted, int laterWrites)
    {
        int stores = 0;
        using var site = new ScriptedStandby(writes: store => store.DoAll([StoreHarness.PutOf("a", $"{++stores}"), StoreHarness.PutOf("b", "1")]));
        Enumerable.Range(0, laterWrites).ToList().ForEach(_ => site.Source.Put("c", "1"));
        site.Source.Compact(compacted);
        site.Round();
        Assert.Equal((0, SourceChecks.HistoryDiffers), (site.Own.Store.CompactRevision, site.State.Source.Divergence));
    }

    [Fact]
    public void An_idle_source_of_an_earlier_release_is_hashed_once_the_standby_has_its_compaction()
    {
        using var site = new ScriptedStandby { SourceHashesKeys = false };
        site.Source.Compact(3);
        Assert.Equal("Fetch HashKeys Changes", site.Round());
        Assert.Equal("Fetch Hash", site.Round());
    }

    [Theory]
    [InlineData(ClusterRole.Primary, 2)]
    [InlineData(ClusterRole.Copying, 4)]
    internal void A_source_that_cannot_hash_its_keys_is_not_taken_for_an_earlier_release(ClusterRole role, long revision)
    {
        using var site = new ScriptedStandby();
        CompactPastTheStandby(site.Source);
        site.Round(report =>
        {
            if (report.KeysHash != 0)
            {
                (report.KeysHash, report.State.Role, report.Revision) = (0, role, revision);
            }
        });
        Assert.Equal(3, site.Own.Store.CurrentRevision);
    }

    [Fact]
    public void An_intact_source_that_is_compacted_past_the_standby_is_followed_once_its_keys_are_compared()
    {
        using var site = new ScriptedStandby(writes: PutAndCompact);
        site.Source.Put("a", "2");
        CompactPastTheStandby(site.Source);
        Assert.Equal("Fetch HashKeys Wait(250)", site.Round(loses: "HashKeys"));
        Assert.Equal(("Fetch HashKeys Changes", 5), (site.Round(), site.Own.Store.CurrentRevision));
        Assert.Equal("Fetch", site.Round());
    }

    [Fact]
    public void History_that_is_removed_before_the_keys_are_hashed_is_neither_proof_nor_a_divergence()
    {
        using var site = new ScriptedStandby();
        CompactPastTheStandby(site.Source);
        site.Before["HashKeys"] = site.Source.Store.Tidy;
        Assert.Equal("Fetch HashKeys Wait(250)", site.Round());
        Assert.Equal(("revision 3 was removed during the comparison", false), site.Health);
    }

    [Fact]
    public void A_source_of_an_earlier_release_is_hashed_once_the_standby_has_reached_its_compaction()
    {
        using var site = new ScriptedStandby { SourceHashesKeys = false };
        CompactPastTheStandby(site.Source);
        Assert.Equal("Fetch HashKeys Changes", site.Round());
        Assert.Equal("Fetch Hash", site.Round());
    }

    [Fact]
    public void Etcd_is_hashed_at_a_compacted_revision_that_is_its_newest()
    {
        using var site = new ScriptedStandby(StandbyOfKind(Kind.Etcd), PutAndCompact);
        Assert.Equal("Fetch Hash", site.Round());
    }

    [Fact]
    public void Before_the_hash_a_standby_takes_the_compaction_and_no_leases_or_users()
    {
        using var site = new ScriptedStandby();
        site.Do(new() { Changes = new() { After = 3, Granted = { new SourceLease { Id = 1, TtlSeconds = 10 } } } });
        ScriptedStandby.GrantLeases(site.Source, 2);
        site.Source.Auth(AuthCommands.AddUser("alice"));
        site.Source.Compact(2);
        site.Round();
        Assert.Equal(new StandbyCommand.Types.Changes { After = 3, CompactRevision = 2 }, site.Last<StandbyStep.Propose>().Command.Changes);
    }

    [Fact]
    public void Without_a_hash_the_standby_waits_and_registers_as_not_compared()
    {
        using var site = new ScriptedStandby { SourceState = Primary() };
        Assert.Equal("Fetch Hash Attach Wait(250)", site.Round(loses: "Hash"));
        Assert.Equal(("cannot hash the source: lost", false), site.Health);
        Assert.Equal(Remote(OwnId, RelatedClusters.NotCompared), site.Last<StandbyStep.Attach>().Standby);
    }

    [Fact]
    public void A_compaction_at_either_side_during_the_comparison_is_no_divergence()
    {
        using var site = new ScriptedStandby();
        site.Before["Hash"] = () => site.Source.Compact(2);
        site.Round();
        Assert.Equal(("the source was compacted during the comparison", false), site.Health);

        site.Round();
        site.Source.Put("c", "1");
        site.Before["Hash"] = () =>
        {
            site.CatchUp();
            site.Do(new() { Changes = new() { After = 4, CompactRevision = 4 } });
        };
        site.Round();
        Assert.Equal((StoreErrors.Compacted.Message, false), site.Health);
    }

    [Fact]
    public void The_comparison_is_at_the_requested_revision_although_the_store_moves_on()
    {
        using var site = new ScriptedStandby();
        site.Source.Put("c", "1");
        site.Before["Fetch"] = site.CatchUp;
        site.Round();
        Assert.Equal(3, site.Last<StandbyStep.Hash>().Revision);
    }

    [Fact]
    public void An_earlier_write_that_differs_is_found_by_the_hash()
    {
        int stores = 0;
        using var site = new ScriptedStandby(writes: store => store.DoAll([StoreHarness.PutOf("a", $"{++stores}"), StoreHarness.PutOf("b", "1")]));
        Assert.Equal("Fetch Hash Follow Attach Wait(250)", site.Round());
        AssertSays($"HashKV at revision 3 is {site.Last<StandbyStep.Hash>().Result.Hash} at the source", site.State.Source.Divergence);
    }

    [Fact]
    public void A_revision_that_does_not_fit_is_recorded_as_a_divergence()
    {
        using var site = new ScriptedStandby();
        site.Source.Put("c", "1");
        site.Round(report => report.Revisions[0].Events[0].Kv.Version++);
        Assert.Equal(SourceChecks.HistoryDiffers, site.State.Source.Divergence);
    }

    private static void CompactPastTheStandby(StoreHarness source)
    {
        source.Put("c", "1");
        source.Compact(source.Store.CurrentRevision);
    }

    private static void PutAndCompact(StoreHarness store)
    {
        ScriptedStandby.PutTwoKeys(store);
        store.Compact(3);
    }
}
