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
internal sealed class WorldArchive(StoreScenario world, SimulationRandom random)
{
    private const int Looks = 12;
    private static readonly Caller Cluster = new() { IsMember = true };

    private readonly SortedDictionary<string, byte[]> _objects = new(StringComparer.Ordinal);
    private long _awayUntilNs;

    public ArchivePolicy Policy { get; } = new()
    {
        PatienceMs = random.Between(200, 3000),
        BaseEveryMs = random.Between(1000, 20_000),
        BaseEveryEntries = random.Between(50, 5000),
        RetentionMs = random.Chance(0.5) ? random.Between(2000, 20_000) : 0,
    };

    /// <summary>So many entries are kept in a log for the archive.</summary>
    public long MaxKeptEntries { get; } = random.Between(100, 5000);

    public SimulationRandom Random => random;

    public long NowMs => 1_700_000_000_000 + (world.NowNs / 1_000_000);

    public List<ArchiveName> List(string? after)
    {
        MayFail();
        return [.. _objects.Keys
            .Where(name => after is null || string.CompareOrdinal(name, after) > 0)
            .Select(static name => ArchiveName.Parse(name) ?? throw new ViolationException("a name in an archive cannot be read", name))];
    }

    public void Write(ArchiveName name, ReadOnlySpan<byte> content)
    {
        MayFail();
        byte[] bytes = ObjectFormat.Encode(name, content, null, new byte[ObjectFormat.NonceLength]);
        if (_objects.TryGetValue(name.ToString(), out byte[]? before) && !before.AsSpan().SequenceEqual(bytes))
        {
            throw new ViolationException("two objects of an archive have the same name", name.ToString());
        }

        _objects[name.ToString()] = bytes;
        if (!world.IsHealing && random.Chance(0.02))
        {
            // It is there, and whoever wrote it does not know.
            throw new IOException("the answer of the storage was lost");
        }
    }

    public void Delete(ArchiveName name)
    {
        MayFail();
        _objects.Remove(name.ToString());
    }

    /// <summary>
    /// At random revisions and at the ends, what can be restored is what the committed commands had made; and everything that was committed is there.
    /// </summary>
    /// <param name="committed">So far, a while ago.</param>
    public void Check(long committed)
    {
        ArchiveCatalog catalog = ArchiveCatalog.Of(_objects.Keys.Select(ArchiveName.Parse).OfType<ArchiveName>());
        if (catalog.Latest?.End is not { } end || end.Last.Index < committed)
        {
            throw new ViolationException(
                "an archive lacks what was committed", $"it ends at {catalog.Latest?.End?.Last}, and {committed} entries were committed a while ago");
        }

        world.Model.TakeThrough(world.Judge.Canon.CommittedIndex);
        foreach (ArchiveStretch stretch in catalog.Stretches.Where(static stretch => stretch.First is not null))
        {
            // The log may lose entries after a state was written and before they were: nothing between the end of the entries and that state can be restored.
            ILookup<bool, ArchiveName> states = stretch.Bases.ToLookup(state => state.Last.Index <= stretch.End!.Last.Index);
            long last = Restored(stretch, states[true].Last(), new ArchiveTarget(null, null));
            for (int look = 0; look < Looks; look++)
            {
                long revision = random.Between(stretch.First!.Revision, last);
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
                world.Count("archived states beyond the archived entries");
                Restored(stretch, state, new ArchiveTarget(null, null));
            }

            world.Count("archive stretches checked");
        }

        long since = NowMs - Policy.RetentionMs;
        if (Policy.RetentionMs > 0
            && world.NowNs / 1_000_000 > Policy.RetentionMs
            && _firstBaseMs <= since
            && new ArchiveTarget(null, since).BeginIn(catalog) is null)
        {
            throw new ViolationException("an archive has lost what its retention promises", $"nothing can be restored as it was {Policy.RetentionMs} ms ago");
        }
    }

    /// <summary>When there was first anything to restore.</summary>
    private long _firstBaseMs = long.MaxValue;

    /// <summary>A whole state is in the archive.</summary>
    public void Began() => _firstBaseMs = Math.Min(_firstBaseMs, NowMs);

    private long Restored(ArchiveStretch stretch, ArchiveName begin, ArchiveTarget target)
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        ArchiveReplay.Run(store, stretch, begin, target, Content, static () => { });
        var everything = new RangeRequest { Key = KeyNames.Bytes(0), RangeEnd = KeyNames.End };
        RangeResponse found = store.Range(everything, Cluster);
        RangeResponse expected = world.Model.Range(everything, store.CurrentRevision);
        if (!found.Equals(expected))
        {
            throw new ViolationException("an archive restores what was not so", $"at revision {store.CurrentRevision}: {found}; should be {expected}");
        }

        world.Count("archived revisions restored");
        return store.CurrentRevision;
    }

    private byte[] Content(ArchiveName name)
    {
        byte[] content = ObjectFormat.Decode(name, _objects[name.ToString()], []);
        if (name.Kind == ArchiveKind.Segment)
        {
            foreach (Entry entry in SegmentFormat.Decode(name, content).Entries)
            {
                if (entry.Index > world.Judge.Canon.CommittedIndex
                    || world.Judge.Canon.CommittedTerm(entry.Index) != entry.Term
                    || !world.Judge.Canon.EntryAt(entry.Index).Data.Span.SequenceEqual(entry.Data.Span))
                {
                    throw new ViolationException("an archive has an entry that was not committed", $"{entry.Position} in {name}");
                }
            }
        }

        return content;
    }

    private void MayFail()
    {
        if (!world.IsHealing && world.NowNs >= _awayUntilNs && random.Chance(0.01))
        {
            _awayUntilNs = world.NowNs + random.Exponential(random.Chance(0.3) ? 10_000_000_000 : 500_000_000);
            world.Count("archive storages away");
        }

        if (!world.IsHealing && world.NowNs < _awayUntilNs)
        {
            throw new IOException("the storage is away");
        }
    }
}
