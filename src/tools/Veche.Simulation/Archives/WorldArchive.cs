using Veche.Api;
using Veche.Api.Commands;
using Veche.Archive;
using Veche.Raft;
using Veche.Simulation.Clients;
using Veche.Store;

namespace Veche.Simulation.Archives;

/// <summary>
/// The storage that all members archive to. It is away now and then, and for long. What is in it must be what was committed, and restore what the model says.
/// </summary>
internal sealed class WorldArchive(StoreScenario world, SimulationRandom random) : ArchiveStorage(world, random)
{
    private const int Looks = 12;
    private static readonly Caller Cluster = new() { IsMember = true };

    private readonly StoreScenario _world = world;

    protected override bool MayBeAway => !_world.IsHealing;

    /// <summary>
    /// At random revisions and at the ends, what can be restored is what the committed commands had made; and everything that was committed is there.
    /// </summary>
    /// <param name="committed">So far, a while ago.</param>
    public void Check(long committed)
    {
        ArchiveCatalog catalog = ArchiveCatalog.Of(Names);
        if (catalog.Latest?.End is not { } end || end.Last.Index < committed)
        {
            throw new ViolationException(
                "an archive lacks what was committed", $"it ends at {catalog.Latest?.End?.Last}, and {committed} entries were committed a while ago");
        }

        _world.Model.TakeThrough(_world.Judge.Canon.CommittedIndex);
        foreach (ArchiveStretch stretch in catalog.Stretches.Where(static stretch => stretch.First is not null))
        {
            // The log may lose entries after a state was written and before they were: nothing between the end of the entries and that state can be restored.
            ILookup<bool, ArchiveName> states = stretch.Bases.ToLookup(state => state.Last.Index <= stretch.End!.Last.Index);
            long last = Restored(stretch, states[true].Last(), new ArchiveTarget(null, null));
            for (int look = 0; look < Looks; look++)
            {
                long revision = Random.Between(stretch.First!.Revision, last);
                long restored = Restored(stretch, states[true].Last(state => state.Revision <= revision), new ArchiveTarget(revision, null));
                if (restored != revision)
                {
                    throw new ViolationException(
                        "an archive restores another revision than was asked for",
                        $"{restored} for {revision} in {stretch.Id}, which goes from {stretch.First} to {stretch.End}");
                }
            }

            foreach (ArchiveName state in states[false])
            {
                _world.Count("archived states beyond the archived entries");
                Restored(stretch, state, new ArchiveTarget(null, null));
            }

            _world.Count("archive stretches checked");
        }

        long since = NowMs - Policy.RetentionMs;
        if (Policy.RetentionMs > 0
            && _world.NowNs / 1_000_000 > Policy.RetentionMs
            && FirstBaseMs <= since
            && new ArchiveTarget(null, since).BeginIn(catalog) is null)
        {
            throw new ViolationException("an archive has lost what its retention promises", $"nothing can be restored as it was {Policy.RetentionMs} ms ago");
        }
    }

    private long Restored(ArchiveStretch stretch, ArchiveName begin, ArchiveTarget target)
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        ArchiveReplay.Run(store, stretch, begin, target, Content, static () => { });
        var everything = new RangeRequest { Key = KeyNames.Bytes(0), RangeEnd = KeyNames.End };
        RangeResponse found = store.Range(everything, Cluster);
        RangeResponse expected = _world.Model.Range(everything, store.CurrentRevision);
        if (!found.Equals(expected))
        {
            throw new ViolationException("an archive restores what was not so", $"at revision {store.CurrentRevision}: {found}; should be {expected}");
        }

        _world.Count("archived revisions restored");
        return store.CurrentRevision;
    }

    private byte[] Content(ArchiveName name)
    {
        byte[] content = Read(name);
        if (name.Kind == ArchiveKind.Segment)
        {
            foreach (Entry entry in SegmentFormat.Decode(name, content).Entries)
            {
                if (entry.Index > _world.Judge.Canon.CommittedIndex
                    || _world.Judge.Canon.CommittedTerm(entry.Index) != entry.Term
                    || !_world.Judge.Canon.EntryAt(entry.Index).Data.Span.SequenceEqual(entry.Data.Span))
                {
                    throw new ViolationException("an archive has an entry that was not committed", $"{entry.Position} in {name}");
                }
            }
        }

        return content;
    }
}
