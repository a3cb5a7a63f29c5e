namespace Veche.Lab.Worlds;

/// <summary>How a process has a write.</summary>
internal enum Copy
{
    None,

    /// <summary>Written, but not synced: a loss of power takes it.</summary>
    Written,

    /// <summary>On the disk for good.</summary>
    Durable,
}

/// <summary>Which process has which write, and which of them it would lose with its power.</summary>
internal sealed class Holdings(int processes)
{
    /// <summary>Its record has not been written yet.</summary>
    private const int Unwritten = int.MaxValue;

    /// <summary>Of each process: the length its journal must have to hold the write.</summary>
    private readonly Dictionary<string, int>[] _held = [.. Enumerable.Range(0, processes).Select(static _ => new Dictionary<string, int>())];

    private readonly List<string> _fresh = [];
    private readonly Dictionary<string, string> _ends = [];
    private Dictionary<string, int> _earlier = [];

    /// <summary>How the last copy that went was lost; null when none was.</summary>
    public string? EndOf(string key) => _ends.GetValueOrDefault(key);

    /// <summary>How many writes a process has, and how many of them are not synced.</summary>
    public (int Copies, int Unsynced) CountOf(Process process)
    {
        int durable = process.Journal.DurableCount;
        return (_held[process.Address].Count, _held[process.Address].Values.Count(length => length > durable));
    }

    public Copy Of(Process process, string key) => !_held[process.Address].TryGetValue(key, out int length) ? Copy.None
        : length <= process.Journal.DurableCount ? Copy.Durable
        : Copy.Written;

    public void Add(Process process, string key)
    {
        if (key.Length > 0 && _held[process.Address].TryAdd(key, _earlier.GetValueOrDefault(key, Unwritten)))
        {
            _fresh.Add(key);
        }
    }

    public void Remove(Process process, string key, string why)
    {
        if (_held[process.Address].Remove(key))
        {
            _ends[key] = $"{process.Name} dropped it: {why}";
        }
    }

    /// <summary>A process starts: it says anew what it holds.</summary>
    public void Restart(Process process)
    {
        _earlier = _held[process.Address];
        _held[process.Address] = [];
    }

    /// <summary>What a process did is over: the records of what it took up are in its journal now.</summary>
    public void Settle(Process process)
    {
        Dictionary<string, int> held = _held[process.Address];
        foreach (string key in _fresh)
        {
            if (held.TryGetValue(key, out int length))
            {
                held[key] = Math.Min(length, process.Journal.Count);
            }
        }

        _fresh.Clear();
        if (_earlier.Count == 0)
        {
            return;
        }

        foreach (string key in _earlier.Keys.Except(held.Keys))
        {
            _ends.TryAdd(key, $"{process.Name} started without it");
        }

        _earlier = [];
    }

    /// <summary>The journal of a process has become shorter than what was written.</summary>
    public void Forget(Process process, string why)
    {
        Dictionary<string, int> held = _held[process.Address];
        foreach (string key in held.Where(copy => copy.Value > process.Journal.Count).Select(static copy => copy.Key).ToArray())
        {
            held.Remove(key);
            _ends[key] = $"{process.Name} dropped it: {why}";
        }
    }
}
