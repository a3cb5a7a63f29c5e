namespace Veche.Lab.Worlds;

/// <summary>Knows which process holds which write, and tells the story of the one that is followed.</summary>
internal sealed class Copies(LabWorld world, int processes)
{
    private readonly SortedSet<string> _holders = new(StringComparer.Ordinal);

    /// <summary>The key that is followed; null for none.</summary>
    public string? Followed { get; set; }

    /// <summary>Who has every write.</summary>
    public Holdings All { get; } = new(processes);

    /// <summary>Which lines of the story are about the followed key.</summary>
    public List<int> Lines { get; } = [];

    /// <summary>Who holds the followed key now.</summary>
    public IReadOnlyCollection<string> Holders => _holders;

    public void Add(Process process, string key)
    {
        All.Add(process, key);
        if (key == Followed && _holders.Add(process.Name))
        {
            Tell(process, $"holds {key}");
        }
    }

    public void Remove(Process process, string key, string why)
    {
        All.Remove(process, key, why);
        TellIfGone(process, why);
    }

    /// <summary>The journal of a process has become shorter.</summary>
    public void Forget(Process process, string why)
    {
        All.Forget(process, why);
        TellIfGone(process, why);
    }

    /// <summary>A process has started, and has said what it still holds.</summary>
    public void Started(Process process)
    {
        All.Settle(process);
        TellIfGone(process, "it was in memory only");
    }

    /// <summary>Adds a line about the followed key to the story.</summary>
    public void Tell(string text)
    {
        Lines.Add(world.Story.Count);
        world.Story.Add((world.NowNs, text));
    }

    private void TellIfGone(Process process, string why)
    {
        if (Followed is { } key && All.Of(process, key) == Copy.None && _holders.Remove(process.Name))
        {
            Tell(process, $"drops {key}: {why}");
        }
    }

    private void Tell(Process process, string text)
    {
        Lines.Add(world.Story.Count);
        world.Tracer.Tell(process, $"{text}; copies: {(_holders.Count == 0 ? "none" : string.Join(", ", _holders))}");
    }
}
