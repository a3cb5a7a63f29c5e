using Veche.Archive;

namespace Veche.Simulation.Archives;

/// <summary>The objects of one cluster id, and the settings of their writers.</summary>
internal abstract class ArchiveStorage(SimulatedWorld world, SimulationRandom random)
{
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

    protected abstract bool MayBeAway { get; }

    protected IEnumerable<ArchiveName> Names => _objects.Keys.Select(ArchiveName.Parse).OfType<ArchiveName>();

    /// <summary>When there was first anything to restore.</summary>
    protected long FirstBaseMs { get; private set; } = long.MaxValue;

    public byte[] Read(ArchiveName name) =>
        ObjectFormat.Decode(name, _objects.GetValueOrDefault(name.ToString()) ?? throw new IOException($"{name} is gone"), []);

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
        if (MayBeAway && random.Chance(0.02))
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

    /// <summary>A whole state is in the archive.</summary>
    public void Began() => FirstBaseMs = Math.Min(FirstBaseMs, NowMs);

    private void MayFail()
    {
        if (MayBeAway && world.NowNs >= _awayUntilNs && random.Chance(0.01))
        {
            _awayUntilNs = world.NowNs + random.Exponential(random.Chance(0.3) ? 10_000_000_000 : 500_000_000);
            world.Count("archive storages away");
        }

        if (MayBeAway && world.NowNs < _awayUntilNs)
        {
            throw new IOException("the storage is away");
        }
    }
}
