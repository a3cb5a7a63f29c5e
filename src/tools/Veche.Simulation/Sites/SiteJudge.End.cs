using Veche.Api;
using Veche.Api.Replication;
using Veche.Store;

namespace Veche.Simulation.Sites;

/// <summary>What a failover may lose, and how the clusters must end.</summary>
internal sealed partial class SiteJudge
{
    /// <summary>A member is about to drop its data, and reads what its rollback file will hold.</summary>
    public void RollsBack(SiteMember member, long forkRevision)
    {
        KeyValueStore store = member.Store;
        MadeRevision tip = member.Site.Canon.Past[(int)store.Applied.Index].Tip;
        List<RolledBackChange> saved = [];
        store.ReadRolledBack(forkRevision, saved.Add);
        _world.Count("rollback files");
        _world.Count("rollback files of compacted revisions", store.HistoryFloor > forkRevision ? 1 : 0);
        foreach (MadeRevision made in tip.Lineage().TakeWhile(made => made.Number > forkRevision))
        {
            made.IsRolledBack = true;
            foreach (Event told in made.Events)
            {
                // A compaction may have removed a change only when it was not the key's last value.
                bool mayBeGone = made.Number <= Math.Min(store.HistoryFloor, store.CompactRevision) && !tip.Keys.Contains(told.Kv);
                long atFork = tip.At(forkRevision).Keys.FirstOrDefault(kv => kv.Key == told.Kv.Key)?.ModRevision ?? 0;
                if (!mayBeGone
                    && !saved.Exists(change => change.Revision == made.Number && IsOf(change, told) && (change.ModRevisionAtFork ?? atFork) == atFork))
                {
                    throw new ViolationException("a rollback file lacks a write", $"{member.Id}, after revision {forkRevision}: {told}");
                }
            }
        }
    }

    /// <summary>A cluster that was promoted before it had heard of another, or that of it, is left to the operator.</summary>
    public string? WhyTwoPrimaries() => _world.Sites.Any(site => site.IsPrimary && site.Others.Any(other =>
        other.IsPrimary && (site.Knows(other) || site.Others.Any(between => site.Knows(between) && between.Source == other)))) ? "neither gives way" : null;

    /// <summary>What keeps the clusters from being one primary and standbys that have caught up; null for nothing.</summary>
    public string? WhyUnsettled() =>
        _world.Sites.Where(static site => site.Canon.State.Role == ClusterRole.Primary).ToList() is not [Site primary] ? "there is not exactly one primary"
        : _world.Members.Find(static member => member.Standby?.RefusesClients != false) is { } closed ? $"{closed.Id} refuses clients"
        : _world.Members.Find(static member => member.Store.CurrentRevision != member.Site.Canon.Tip.Number) is { } behind ? $"{behind.Id} is behind"
        : primary.Others.Select(standby => WhyUnsettled(standby, primary)).FirstOrDefault(static why => why is not null);

    private static string? WhyUnsettled(Site standby, Site primary) =>
        standby.Canon.State is not { Role: ClusterRole.Standby, Source.Divergence.Length: 0, Takeover: null, NeedsCopy: false, YieldedToAttempt: 0 }
            ? $"{standby} does not follow"
        : !standby.Canon.State.History.SequenceEqual(primary.Canon.State.History) ? "the epochs differ"
        : standby.Source!.Canon.State.Standbys.Count(standby.Remote.Equals) != 1 ? "the standby is not registered once"
        : !primary.Knows(standby) || standby.Others.Any(other => other != standby.Source && !standby.Knows(other)) ? "a cluster does not know all others"
        : standby.Canon.Store.CompactRevision != primary.Canon.Store.CompactRevision ? "the compact revisions differ"
        : Difference(standby.Canon, primary.Canon);

    /// <summary>Once they have settled: every committed write is in the primary or in a rollback file, and etcd's hash proves the copy.</summary>
    public void End()
    {
        HashSet<MadeRevision> kept = [.. _world.Sites[0].Canon.Tip.Lineage()];
        if (_made.Find(made => made.Events.Count > 0 && !made.IsRolledBack && !kept.Contains(made)) is { } lost)
        {
            throw new ViolationException("a write is neither in the primary nor in a rollback file", $"revision {lost.Number}: {lost.Events[0]}");
        }

        _world.Count("revisions rolled back", _made.Count(made => !kept.Contains(made) && made.Events.Count > 0));
        uint[] hashes = [.. _world.Sites.Select(static site => site.Canon.Store.HashHistory(0, out _, out _))];
        if (hashes.Distinct().Count() > 1)
        {
            throw new ViolationException("a standby's HashKV is not its source's", string.Join(" and ", hashes));
        }
    }

    private static bool IsOf(RolledBackChange change, Event told) =>
        told.Type == Event.Types.EventType.Delete ? change.IsDeletion && change.Kv.Key == told.Kv.Key : !change.IsDeletion && change.Kv.Equals(told.Kv);

    private static string? Difference(SiteCanon standby, SiteCanon source)
    {
        (KeyValueStore own, KeyValueStore other) = (standby.Store, source.Store);
        return standby.Tip != source.Tip ? $"it is at revision {standby.Tip.Number}, and its source at {source.Tip.Number}"
            : !LeasesOf(own).SequenceEqual(LeasesOf(other))
                ? $"it has the leases {string.Join(' ', LeasesOf(own))}, and its source {string.Join(' ', LeasesOf(other))}"
            : (own.Auth.IsEnabled, own.Auth.Revision) != (other.Auth.IsEnabled, other.Auth.Revision)
                || !own.Auth.Users.Values.SequenceEqual(other.Auth.Users.Values)
                || !own.Auth.Roles.Values.SequenceEqual(other.Auth.Roles.Values) ? "its users are not its source's"
            : null;
    }

    private static IEnumerable<(long Id, long Ttl)> LeasesOf(KeyValueStore store) => store.Leases().Select(static lease => (lease.Id, lease.TtlSeconds));
}
