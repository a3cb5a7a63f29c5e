using Google.Protobuf;
using Veche.Api;
using Veche.Store.Watching;

namespace Veche.Store.Mvcc;

/// <summary>The events of a batch, by revision. Of a revision that is too large for memory only the range of its keys is kept: watchers read it from the history.</summary>
internal sealed class BatchEvents
{
    /// <summary>Lists of events that are kept to be used again, and the length of the longest of them.</summary>
    private const int MaxSpareLists = 64;

    private readonly Stack<List<StoredEvent>> _spare = new();
    private List<StoredEvent>? _events;

    /// <summary>What keys were before the revision; made when it changes one again.</summary>
    private Dictionary<ByteString, CurrentRecord>? _before;

    /// <summary>The smallest and the largest key of a revision whose events are not kept.</summary>
    private ByteString? _first;
    private ByteString? _last;

    /// <summary>Each has its events, or else a range with all their keys. The lists are used again after <see cref="Clear"/>.</summary>
    public List<(long Revision, List<StoredEvent>? Events, KeyRange Keys)> Revisions { get; } = [];

    /// <summary>For an <see cref="IEventSink"/> that cannot read the history. Default false.</summary>
    public bool KeepsAll { get; set; }

    public long Puts { get; private set; }

    public long Deletions { get; private set; }

    /// <summary>Adds an event. Once a batch is large, it stays so until <see cref="Clear"/>.</summary>
    public void Add(Event.Types.EventType type, KeyValue kv, CurrentRecord previous, bool isBatchLarge)
    {
        Puts += type == Event.Types.EventType.Put ? 1 : 0;
        Deletions += type == Event.Types.EventType.Delete ? 1 : 0;
        if (isBatchLarge && !KeepsAll)
        {
            _events?.ForEach(told => Include(told.Kv.Key));
            _events = null;
            Include(kv.Key);
            return;
        }

        _events ??= _spare.TryPop(out List<StoredEvent>? spare) ? spare : new List<StoredEvent>(1);
        _events.Add(new StoredEvent(type, kv, previous.Kv?.ModRevision >= kv.ModRevision ? Before(kv.Key) : previous));
        _before?.TryAdd(kv.Key, previous);
    }

    public void EndRevision(long revision)
    {
        Revisions.Add((revision, _events, _first is null ? default : KeyRange.Between(_first, KeyRange.After(_last!.Span))));
        _events = null;
        _before = null;
        _first = null;
        _last = null;
    }

    public void Clear()
    {
        foreach ((_, List<StoredEvent>? events, _) in Revisions)
        {
            if (_spare.Count < MaxSpareLists && events is { Capacity: <= MaxSpareLists })
            {
                events.Clear();
                _spare.Push(events);
            }
        }

        Revisions.Clear();
        Puts = 0;
        Deletions = 0;
    }

    private void Include(ByteString key)
    {
        if (_first is null || key.Span.SequenceCompareTo(_first.Span) < 0)
        {
            _first = key;
        }

        if (_last is null || key.Span.SequenceCompareTo(_last.Span) > 0)
        {
            _last = key;
        }
    }

    /// <summary>What a key was that the revision has changed already: watchers are told what was there before the revision.</summary>
    private CurrentRecord Before(ByteString key)
    {
        if (_before is null)
        {
            _before = new Dictionary<ByteString, CurrentRecord>(KeyComparer.Instance);
            _events!.ForEach(told => _before.TryAdd(told.Kv.Key, told.Before));
        }

        return _before.GetValueOrDefault(key);
    }
}
