using Veche.Hosting;

namespace Veche.Server.Archiving;

/// <summary>Those that keep what this member has applied elsewhere. The log drops an entry when all of them have it.</summary>
internal sealed class LogReaders
{
    private readonly Lock _lock = new();
    private readonly Dictionary<object, long> _taken = [];
    private ReplicaHost? _host;

    /// <summary>True when there are any.</summary>
    public bool HasAny => _taken.Count > 0;

    /// <summary>Adds one, before the member is started.</summary>
    public void Add(object reader) => _taken.Add(reader, 0);

    /// <summary>From here on the log hears of them.</summary>
    public void Start(ReplicaHost host) => _host = host;

    /// <summary>One of them has everything through an index, or does without it.</summary>
    public void Taken(object reader, long throughIndex)
    {
        lock (_lock)
        {
            _taken[reader] = Math.Max(_taken[reader], throughIndex);
            _host!.LogTaken(_taken.Values.Min());
        }
    }
}
