using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Raft;
using Veche.Store;

namespace Veche.Simulation.Sites;

/// <summary>
/// The promises of a standby. The truth is what each cluster made of its clients' commands while it was the primary; no code of the standby computes it.
/// </summary>
internal sealed partial class SiteJudge
{
    private const string NotTheSource = "a standby's state is none that its source had";

    private readonly StandbyScenario _world;
    private readonly SimulationRandom _random;
    private readonly List<MadeRevision> _made = [];
    private readonly HashSet<ulong> _forcedEpochs = [];

    public SiteJudge(StandbyScenario world, SimulationRandom random)
    {
        (_world, _random) = (world, random);
        _made.Add(new MadeRevision(null, KeyValueStore.FirstRevision, [], []));
        foreach (Site site in world.Sites)
        {
            site.Canon.Tip = _made[0];
            site.Canon.Past.Add((site.Canon.State, _made[0]));
        }
    }

    /// <summary>A member applies an entry. The first one to do so has it judged.</summary>
    public void Commits(Site site, in Entry entry)
    {
        SiteCanon canon = site.Canon;
        if (entry.Index <= canon.Store.Applied.Index)
        {
            return;
        }

        StandbyState before = canon.State;
        (Command? command, object? result) = canon.Apply(entry);
        if (command?.Standby is { } standby)
        {
            Judge(site, before, standby, result as StoreError);
        }
        else if (command is { Alarm: null } && result is not StoreError)
        {
            Writes(site, before, command);
        }

        canon.Past.Add((canon.State, canon.Tip));
        if (before.Role != ClusterRole.Primary && canon.State.Role == ClusterRole.Primary
            && site.Others.FirstOrDefault(other => other.IsPrimary && !WasForcedAlone(site, other) && !WasForcedAlone(other, site)) is { } second)
        {
            throw new ViolationException("two clusters accept writes", $"{site} at index {entry.Index}: {canon.State}; the other: {second.Canon.State}");
        }
    }

    /// <summary>A member's store has what its cluster had at that index, now and as far back as can be asked for.</summary>
    public void Holds(SiteMember member)
    {
        KeyValueStore store = member.Store;
        (StandbyState state, MadeRevision tip) = member.Site.Canon.Past[(int)store.Applied.Index];
        if (!state.Equals(store.Standby))
        {
            throw new ViolationException("members disagree on their cluster's role", $"{member.Id} at {store.Applied} has {store.Standby}, not {state}");
        }

        if (state.Role is ClusterRole.Copying or ClusterRole.Fenced)
        {
            if (Shows(store, 0) is not null)
            {
                throw new ViolationException("a state is shown that the primary does not have", $"{member.Id} serves reads as {state.Role}");
            }

            return;
        }

        long revision = _random.Chance(0.5) ? tip.Number : _random.Between(Math.Clamp(store.CompactRevision, 1, tip.Number), tip.Number);
        if (store.CurrentRevision != tip.Number || Shows(store, revision)?.SequenceEqual(tip.At(revision).Keys) != true)
        {
            throw new ViolationException(NotTheSource, $"{member.Id} at {store.Applied} and revision {store.CurrentRevision} differs at revision {revision}");
        }
    }

    /// <summary>All keys; null when the store refuses.</summary>
    private static IReadOnlyList<KeyValue>? Shows(KeyValueStore store, long revision)
    {
        try
        {
            return store.Range(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), Revision = revision }, StandbyScenario.Itself).Kvs;
        }
        catch (StoreException)
        {
            return null;
        }
    }

    private void Writes(Site site, StandbyState before, Command command)
    {
        if (before.Role != ClusterRole.Primary)
        {
            throw new ViolationException("a cluster that is not the primary accepted a write", $"{site} as {before.Role}: {command}");
        }

        if (site.Canon.Published is [(long revision, IReadOnlyList<Event> events)])
        {
            _made.Add(site.Canon.Tip = new MadeRevision(site.Canon.Tip, revision, Shows(site.Canon.Store, 0)!, events));
            _world.Count("revisions made");
        }
    }

    private void Judge(Site site, StandbyState before, StandbyCommand command, StoreError? error)
    {
        SiteCanon canon = site.Canon;
        StandbyState state = canon.State;
        if (state.Generation != before.Generation)
        {
            _world.Note(-1, $"{site} applies {command.BodyCase}, and is {state.Role} at revision {canon.Store.CurrentRevision}: {state}");
        }

        _world.Count(error is null ? $"{command.BodyCase} commands" : "standby commands refused");
        _world.Count("standbys stopped by a restored source", error is null && command.Follow?.Source.Divergence.Length > 0 ? 1 : 0);
        _world.Count("second primaries fenced", error is null && command is { Fence: not null, Term: > 0 } ? 1 : 0);
        if (before.Role != ClusterRole.Copying && state.Role == ClusterRole.Copying
            && canon.Tip.Lineage().Except(site.Source!.Canon.Tip.Lineage()).LastOrDefault(static made => made.Events.Count > 0) is { } oldest)
        {
            _world.Count("standbys copied again with writes that the source lacks", before.RollbackAfter == 0 ? 1 : 0);
            canon.DropsOnlyCopyAt.Add(canon.Store.Applied.Index, oldest.Number);
        }

        if (error is null && command.Promote is { } promote)
        {
            Promoted(site, _world.SiteOf(before.Source), promote);
        }
        else if (before.Role == ClusterRole.Copying && state.Role != ClusterRole.Copying)
        {
            canon.Tip = Find(site, static _ => true);
        }
        else if (state.Role != ClusterRole.Copying && (canon.Published.Count > 0 || canon.Store.CurrentRevision != canon.Tip.Number))
        {
            canon.Tip = Find(site, made => made.At(canon.Tip.Number) == canon.Tip && WereTold(canon, made));
            _world.Count("revisions replicated", canon.Published.Count);
        }
    }

    /// <summary>The revision that a standby has now. Two branches may have equal ones; then it is the source's.</summary>
    private MadeRevision Find(Site site, Func<MadeRevision, bool> fits)
    {
        KeyValueStore store = site.Canon.Store;
        IReadOnlyList<KeyValue> keys = Shows(store, 0) ?? [];
        return site.Source!.Canon.Tip.Lineage().Concat(_made)
            .FirstOrDefault(made => made.Number == store.CurrentRevision && made.Keys.SequenceEqual(keys) && fits(made))
            ?? throw new ViolationException(NotTheSource, $"{site} went from revision {site.Canon.Tip.Number} to {store.CurrentRevision} at {store.Applied}");
    }

    /// <summary>The standby's watchers got the events that the source's had got.</summary>
    private static bool WereTold(SiteCanon canon, MadeRevision through)
    {
        MadeRevision[] expected = [.. through.Lineage().TakeWhile(made => made != canon.Tip).Reverse()];
        return expected.Length == canon.Published.Count && expected.Zip(canon.Published)
            .All(static pair => pair.First.Number == pair.Second.Revision && pair.First.Events.SequenceEqual(pair.Second.Events));
    }

    private void Promoted(Site site, Site source, StandbyCommand.Types.Promote promote)
    {
        SiteCanon canon = site.Canon;
        if (promote.Bump > 0)
        {
            _world.Count("failovers");
            _forcedEpochs.Add(promote.EpochId);
            _made.Add(canon.Tip = new MadeRevision(canon.Tip, canon.Tip.Number + promote.Bump, canon.Tip.Keys, []));
            if (canon.Store.CompactRevision != canon.Tip.Number)
            {
                throw new ViolationException("watchers do not notice a failover", $"{site} is compacted at {canon.Store.CompactRevision}");
            }
        }
        else if (source.Canon.State.Source?.ClusterId == site.ClusterId ? source.Canon.State.Role == ClusterRole.Standby && !WasForcedAlone(source, site)
            : !_world.Sites.Any(other => WasForcedAlone(other, site)))
        {
            _world.Count("switchovers");
            if (Difference(site.Canon, source.Canon) is { } difference)
            {
                throw new ViolationException("a planned switch lost a write", $"{site}: {difference}");
            }
        }

        if (canon.Tip.Keys.FirstOrDefault(kv => kv.Lease != 0 && !canon.Store.KeysOf(kv.Lease).Contains(kv.Key)) is { } orphan)
        {
            throw new ViolationException("a key of a promoted cluster would never expire", $"{site}: {orphan}");
        }
    }

    /// <summary>An operator has forced a promotion there, and the other cluster has not seen it.</summary>
    private bool WasForcedAlone(Site site, Site other) =>
        site.Canon.State.History.Any(epoch => _forcedEpochs.Contains(epoch.Id) && other.Canon.State.History.All(seen => seen.Id != epoch.Id));
}
