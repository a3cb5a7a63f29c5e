using System.Runtime.InteropServices;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>
/// The watches of one client connection and what is to be sent to it. <see cref="Create"/>, <see cref="Cancel"/> and <see cref="RequestProgress"/> may be
/// called beside <see cref="Pump(List{WatchResponse})"/>; each of them from one thread at a time.
/// </summary>
internal sealed partial class WatchStream : IDisposable
{
    /// <summary>Watches one stream may have.</summary>
    public const int MaxWatchers = 100_000;

    /// <summary>
    /// Revisions that come together make a response of no more than so many bytes: many clients take no message over 4 MiB. One revision is never
    /// cut, except for who asks for it.
    /// </summary>
    internal const long MaxMergedBytes = 1 << 20;

    /// <summary>About what a watch takes without its keys, or a response that confirms a request.</summary>
    private const int EntryBytes = 256;

    /// <summary>A queue up to this size takes events even while the hub's memory is used up.</summary>
    private const int SmallQueueBytes = 4 << 10;

    private readonly WatchHub _hub;
    private readonly Action _wake;
    private readonly int _maxResponseBytes;
    private readonly SortedDictionary<long, Watcher> _watchers = [];
    private readonly Queue<WatchResponse> _control = new();
    private readonly LinkedList<Watcher> _behind = new();
    private readonly EventQueue _queue;
    private long _nextId;
    private readonly Dictionary<Watcher, OpenResponse> _open = [];
    private long _keyBytes;
    private bool _isOverfull;
    private bool _awake;
    private bool _progressRequested;
    private bool _closed;

    internal WatchStream(WatchHub hub, Action wake, int maxResponseBytes)
    {
        _hub = hub;
        _queue = new EventQueue(hub.Memory);
        _wake = wake;
        _maxResponseBytes = maxResponseBytes;
    }

    /// <summary>About how many bytes the watches take, together with the responses to their requests that have not been pumped.</summary>
    public long StateBytes
    {
        get
        {
            lock (_hub.Lock)
            {
                return _keyBytes + ((long)EntryBytes * (_watchers.Count + _control.Count));
            }
        }
    }

    internal int WatcherCount => _watchers.Count;

    internal int BehindCount => _behind.Count;

    internal int QueuedCount => _queue.Count;

    internal long HeldBytes => _queue.HeldBytes;

    /// <summary>Responses to requests wait for the next pump.</summary>
    internal bool HasUnsentAnswers => _control.Count > 0;

    /// <summary>The memory that the events of a pump may take: once for the queue, and once for the history. Default: any.</summary>
    internal long MaxPumpBytes { get; set; } = long.MaxValue;

    /// <summary>The memory that the events of the last pump take until they are sent.</summary>
    internal long PumpedBytes { get; private set; }

    /// <summary>The <see cref="MaxPumpBytes"/> for a revision that the last pump had to leave; 0 when there was none.</summary>
    internal long NeededBytes { get; private set; }

    /// <summary>Events that wait in the stream before it is made to read the history instead. Default 65,536: more than a revision has whose events are kept.</summary>
    internal int MaxQueuedEvents { get; set; } = 64 << 10;

    /// <summary>Bytes that events keep in memory while they wait, before the stream is made to read the history instead. Default 8 MiB.</summary>
    internal long MaxQueuedBytes { get; set; } = 8 << 20;

    /// <summary>Events read from the history in one pump. Default 1,000.</summary>
    internal int HistoryEventsPerPump { get; set; } = 1000;

    /// <summary>Begins a watch; the answer comes with the next pump, before its first event.</summary>
    /// <param name="request">What to watch.</param>
    /// <param name="caller">The caller. While authentication is on, a call without a caller is refused. Default: none.</param>
    /// <param name="unrecognised">Why it could not be found out who asks. Default null.</param>
    public void Create(WatchCreateRequest request, Caller? caller = null, StoreError? unrecognised = null)
    {
        // etcd: a range end of one zero byte means all from the key on.
        ByteString key = KeyOf(request);
        bool emptyRange = !request.RangeEnd.IsEmpty
            && !(request.RangeEnd.Length == 1 && request.RangeEnd[0] == 0)
            && key.Span.SequenceCompareTo(request.RangeEnd.Span) >= 0;
        StoreError? denied = unrecognised ?? CheckAccess(request, caller);
        lock (_hub.Lock)
        {
            if (_closed)
            {
                return;
            }

            long current = _hub.Published;
            string? refusal =
                request.StartRevision < 0 ? "etcdserver: mvcc: required revision has been compacted"
                : denied is not null ? $"rpc error: code = {denied.Code} desc = {denied.Message}" // As etcd has it: the names of the codes are gRPC's.
                : emptyRange ? "mvcc: watcher range is empty"
                : request.WatchId != 0 && _watchers.ContainsKey(request.WatchId) ? "mvcc: duplicate watch ID provided on the WatchStream"
                : _watchers.Count >= MaxWatchers ? "etcdserver: too many watches on one stream"
                : null;
            if (refusal is not null)
            {
                _control.Enqueue(new WatchResponse { Header = Header(current), WatchId = -1, Created = true, Canceled = true, CancelReason = refusal });
                Wake();
                return;
            }

            long id = request.WatchId;
            if (id == 0)
            {
                while (_watchers.ContainsKey(_nextId))
                {
                    _nextId++;
                }

                id = _nextId++;
            }

            long start = request.StartRevision == 0 ? current + 1 : request.StartRevision;
            var watcher = new Watcher(this, id, key, request.RangeEnd, request, start);
            _watchers.Add(id, watcher);
            if (watcher.StartRevision > 0)
            {
                _starts.Add((watcher.StartRevision, id));
            }

            _keyBytes += watcher.Key.Length + watcher.RangeEnd.Length;
            _control.Enqueue(new WatchResponse { Header = Header(current), WatchId = id, Created = true });
            if (start > current)
            {
                _hub.AddSynced(watcher);
            }
            else
            {
                _behind.AddLast(watcher.BehindNode);
            }

            Wake();
        }
    }

    /// <summary>Why the caller may not create this watch now; null if it may.</summary>
    internal StoreError? CheckAccess(WatchCreateRequest request, Caller? caller) => _hub.History.Auth.CheckRead(caller, KeyOf(request), request.RangeEnd);

    /// <summary>As in etcd, no key means the smallest.</summary>
    private static ByteString KeyOf(WatchCreateRequest request) => request.Key.IsEmpty ? ByteString.CopyFrom(0) : request.Key;

    /// <summary>What a new watch adds to <see cref="StateBytes"/>.</summary>
    internal static long BytesOf(WatchCreateRequest request) => (2 * EntryBytes) + Math.Max(1, request.Key.Length) + request.RangeEnd.Length;

    /// <summary>The ranges that are watched now.</summary>
    internal List<(ByteString Key, ByteString RangeEnd)> Ranges()
    {
        lock (_hub.Lock)
        {
            return [.. _watchers.Values.Select(static watcher => (watcher.Key, watcher.RangeEnd))];
        }
    }

    /// <summary>Ends a watch; the answer comes with the next pump. An unknown id is not answered, as in etcd.</summary>
    public void Cancel(long id)
    {
        lock (_hub.Lock)
        {
            if (_watchers.TryGetValue(id, out Watcher? watcher))
            {
                Remove(watcher);
                _control.Enqueue(new WatchResponse { Header = Header(_hub.Published), WatchId = id, Canceled = true });
                Wake();
            }
        }
    }

    /// <summary>Takes what is to be sent now. True when there is more already.</summary>
    public bool Pump(List<WatchResponse> into) => Pump(into, takesMessage: false, out _);

    /// <summary>The same for a caller that can send a response as it is made, so that a revision of any size costs no memory.</summary>
    /// <param name="into">Gets the responses.</param>
    /// <param name="takesMessage">Whether the caller can. Only over the history of a store.</param>
    /// <param name="large">One more <see cref="WatchResponse"/>, to be sent after them and disposed; usually null.</param>
    internal bool Pump(List<WatchResponse> into, bool takesMessage, out RevisionMessage? large)
    {
        large = null;
        PumpedBytes = 0;
        NeededBytes = 0;
        if (_unfinished is (Watcher fragmented, Revision next))
        {
            ReadUp(fragmented, next, next.Main, into, takesMessage: false);
            return true;
        }

        List<QueuedEvent> queue;
        Watcher? reader;
        long through;
        lock (_hub.Lock)
        {
            _awake = false;
            while (_control.TryDequeue(out WatchResponse? response))
            {
                into.Add(response);
            }

            queue = _queue.Take(MaxPumpBytes, out long bytes);
            (PumpedBytes, NeededBytes) = queue.Count > 0 ? (bytes, 0L) : (0L, bytes);
            reader = _behind.First?.Value;
            through = _hub.Published;
        }

        Deliver(queue, into);
        queue.Clear();
        if (reader is not null)
        {
            large = ReadUp(reader, new Revision(reader.NextRevision, 0), through, into, takesMessage);
        }

        lock (_hub.Lock)
        {
            if (!_closed)
            {
                _queue.Reuse(queue);
            }

            bool more = large is not null || _behind.Count > 0 || _queue.Count > 0 || _control.Count > 0;
            if (_progressRequested && !more)
            {
                _progressRequested = false;
                if (AllHaveBegunAndAreSynced)
                {
                    // Everything through this revision has been handed to this pump or an earlier one.
                    into.Add(new WatchResponse { Header = Header(_hub.Published), WatchId = -1 });
                }
            }

            _awake |= more;
            return more;
        }
    }

    /// <summary>Ends all watches without a word.</summary>
    public void Dispose() => _hub.Close(this);

    internal void Enqueue(Watcher watcher, long revision, StoredEvent stored)
    {
        watcher.WasTold = true;
        if (_isOverfull)
        {
            watcher.HasMissedEvents = true;
            return;
        }

        _queue.Add(new QueuedEvent(watcher, revision, stored));
        if (IsQueueFull() || (watcher.WantsPrevious && stored.LacksPrevious))
        {
            SetOverfull();
        }

        Wake();
    }

    /// <summary>The revision that is being given out has no events in memory, and changes keys of this range.</summary>
    internal void Miss(KeyRange keys)
    {
        foreach (Watcher watcher in _watchers.Values.Where(watcher => watcher.IsSynced && keys.Overlaps(new KeyRange(watcher.Key, watcher.RangeEnd))))
        {
            watcher.HasMissedEvents = true;
            SetOverfull();
        }
    }

    /// <summary>Drops the queue; every watcher reads from the history what it has not been given.</summary>
    /// <param name="includesUnaffected">Also the watchers that are not known to have missed an event.</param>
    internal void FallBehind(bool includesUnaffected)
    {
        foreach ((Watcher watcher, long revision, _) in _queue.Entries)
        {
            if (watcher.IsSynced)
            {
                watcher.NextRevision = Math.Max(watcher.NextRevision, revision);
                MoveBehind(watcher);
            }
        }

        _queue.Clear();
        _isOverfull = false;
        foreach (Watcher watcher in _watchers.Values)
        {
            if (watcher.IsSynced && (includesUnaffected || watcher.HasMissedEvents))
            {
                // Nothing waited for it, so it has everything so far.
                watcher.NextRevision = Math.Max(watcher.NextRevision, Math.Min(_hub.GivenThrough, _hub.Published) + 1);
                MoveBehind(watcher);
            }
        }

        Wake();
    }

    internal void DropAll()
    {
        _closed = true;
        foreach (Watcher watcher in _watchers.Values)
        {
            _hub.RemoveSynced(watcher);
            watcher.IsCanceled = true;
        }

        _watchers.Clear();
        _starts.Clear();
        _keyBytes = 0;
        _behind.Clear();
        _queue.Clear();
        _control.Clear();
    }

    private static ResponseHeader Header(long revision) => new() { Revision = revision };

    private bool IsQueueFull() =>
        _queue.Count > MaxQueuedEvents || _queue.PayloadBytes > MaxQueuedBytes || (_hub.Memory.Bytes > _hub.Memory.MaxBytes && HeldBytes > SmallQueueBytes);

    private void SetOverfull()
    {
        if (!_isOverfull)
        {
            _isOverfull = true;
            _hub.AddOverfull(this);
        }
    }

    private void MoveBehind(Watcher watcher)
    {
        watcher.HasMissedEvents = false;
        _hub.RemoveSynced(watcher);
        _behind.AddLast(watcher.BehindNode);
    }

    private void Remove(Watcher watcher)
    {
        if (!watcher.IsSynced)
        {
            _behind.Remove(watcher.BehindNode);
        }

        _hub.RemoveSynced(watcher);
        _starts.Remove((watcher.StartRevision, watcher.Id));
        _watchers.Remove(watcher.Id);
        _keyBytes -= watcher.Key.Length + watcher.RangeEnd.Length;
        watcher.IsCanceled = true;
    }

    private void Wake()
    {
        if (!_awake)
        {
            _awake = true;
            _wake();
        }
    }

    private void Deliver(List<QueuedEvent> queue, List<WatchResponse> into)
    {
        bool mayCut = false;
        foreach ((Watcher watcher, long revision, StoredEvent stored) in queue)
        {
            if (watcher.IsCanceled)
            {
                continue;
            }

            long bytes = stored.Bytes(watcher.WantsPrevious);
            ref OpenResponse open = ref CollectionsMarshal.GetValueRefOrAddDefault(_open, watcher, out bool isOpen);
            if (!isOpen || (open.Response.Header.Revision != revision && open.Bytes + bytes > MaxMergedBytes))
            {
                open = new OpenResponse(new WatchResponse { Header = Header(revision), WatchId = watcher.Id }, 0);
                into.Add(open.Response);
                mayCut |= watcher.WantsFragments;
            }

            open = open with { Bytes = open.Bytes + bytes };
            open.Response.Header.Revision = revision;
            open.Response.Events.Add(stored.ToEvent(watcher.WantsPrevious));
        }

        if (mayCut)
        {
            Fragments.Split(into, _maxResponseBytes, id => _open.Keys.Any(watcher => watcher.Id == id && watcher.WantsFragments));
        }

        _open.Clear();
    }

    /// <summary>What a watcher is being told, and how many bytes of events it has so far.</summary>
    private readonly record struct OpenResponse(WatchResponse Response, long Bytes);
}
