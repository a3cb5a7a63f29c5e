using Google.Protobuf;
using Google.Protobuf.Collections;
using Veche.Api;
using Veche.Store.Engine;
using Veche.Store.Leases;
using Veche.Store.Sessions;

namespace Veche.Store.Mvcc;

/// <summary>Changes the state, batch by batch. Later commands of a batch see what earlier ones did; nobody else does before it is committed.</summary>
internal sealed partial class MvccWriter(IKeyValueEngine engine, LeaseTable leases, RecentKeyValues recent, ReadCaches caches) : IKeyValues, IDisposable
{
    /// <summary>What the objects of a changed key and its event take.</summary>
    private const int ChangeOverheadBytes = 400;

    private readonly byte[] _indexValue = new byte[KeyLayout.IndexValueLength];
    private readonly BatchChanges _changed = new();
    private readonly List<(LeaseRecord Lease, LeaseChange Change, long Term)> _leaseChanges = [];
    private byte[] _keyRoom = new byte[256];
    private byte[] _valueRoom = new byte[1024];
    private IEngineView? _view;

    /// <summary>What the batch's changes and events would take in memory, without the values that are slices of its entries.</summary>
    private long _heldBytes;
    private long _committedRevision;
    private long _mainRevision;
    private long _subRevision;

    public BatchEvents Events { get; } = new();

    /// <summary>For the answer of one command. One that exceeds it is too large for a session too, so every member keeps the same outcome.</summary>
    public AnswerBudget Budget { get; } = new(long.MaxValue) { MinEncodedBytes = 2 * SessionLimits.MaxAnswerBytes };

    /// <summary>Beyond so many bytes a batch is large: it keeps no events, no keys of deleted ranges, and no values that it has read.</summary>
    public long MaxHeldBytes { get; set; }

    /// <summary>The batch should end before the next command, so that an ordinary one does not make it large.</summary>
    public bool IsFull => _heldBytes > MaxHeldBytes / 2;

    private bool IsLarge => _heldBytes > MaxHeldBytes;

    public long CompactRevision { get; private set; }

    /// <summary>Bytes that keys, values, history, indexes and leases take in the engine.</summary>
    public long DataBytes { get; private set; }

    /// <summary>The part of them that history takes.</summary>
    public long HistoryBytes { get; private set; }

    /// <summary>Keys that there are.</summary>
    public long Keys { get; private set; }

    /// <summary>
    /// Somebody waits for what the next command comes to. When false, what only goes into its answer is not read, and instead of an answer there is one of its
    /// kind that says nothing; a refusal is a refusal all the same. Default true; false once the <see cref="Budget"/> is exceeded.
    /// </summary>
    public bool AnswersAreWanted { get => field && !Budget.IsExceeded; set; } = true;

    /// <summary>Values of so many bytes are stored once (<see cref="ValueReference"/>). Default: none are.</summary>
    public int MinReferencedBytes { get; set; } = int.MaxValue;

    /// <summary>True when the batch has written a <see cref="ValueReference"/>.</summary>
    public bool HasReferences { get; private set; }

    /// <summary>Inside a transaction that has changed something, the revision it will get.</summary>
    public long Revision => _mainRevision + (_subRevision > 0 ? 1 : 0);

    public void Begin(in StoreMeta meta)
    {
        _committedRevision = meta.Revision;
        _mainRevision = meta.Revision;
        CompactRevision = meta.CompactRevision;
        DataBytes = meta.DataBytes;
        HistoryBytes = meta.HistoryBytes;
        Keys = meta.Keys;
    }

    /// <summary>The engine has the batch: what it changed can be read. Only while nobody else reads <see cref="RecentKeyValues"/>.</summary>
    public void Committed()
    {
        if (IsLarge)
        {
            recent.Clear();
            caches.Values.Clear();
        }
        else
        {
            _changed.CopyTo(recent);
        }
    }

    /// <summary>The events are published. Only now do the batch's values replace the previous ones, which watchers may have needed.</summary>
    public void Published()
    {
        if (!IsLarge)
        {
            _changed.CopyTo(caches.Values);
        }
    }

    /// <summary>Everybody has been told of the batch.</summary>
    public void End()
    {
        _lastRead = default;
        HasReferences = false;
        _changed.Clear();
        _heldBytes = 0;
        _leaseChanges.Clear();
        _members.Clear();
        Events.Clear();
        Dispose();
    }

    /// <summary>Reads no more until a batch begins.</summary>
    public void Dispose()
    {
        _view?.Dispose();
        _view = null;
        _stored = null;
    }

    public object Put(PutRequest request)
    {
        if (Transaction.CheckSingle(request, this) is { } error)
        {
            return error;
        }

        PutResponse response = DoPut(request);
        EndTransaction();
        return response;
    }

    public object DeleteRange(DeleteRangeRequest request)
    {
        DeleteRangeResponse response = DoDelete(request);
        EndTransaction();
        return response;
    }

    public object Transact(TxnRequest request)
    {
        Transaction transaction = Transaction.Choose(request, this);
        if (transaction.Check(this) is { } error)
        {
            return error;
        }

        TxnResponse response = transaction.Run(this, this);
        EndTransaction();
        return response;
    }

    public object Compact(CompactionRequest request)
    {
        if (request.Revision > _mainRevision)
        {
            return StoreErrors.FutureRevision;
        }

        if (request.Revision <= CompactRevision)
        {
            return StoreErrors.Compacted;
        }

        CompactRevision = request.Revision;
        return new CompactionResponse { Header = Header() };
    }

    /// <summary>A put that was checked, as part of a transaction.</summary>
    public PutResponse DoPut(PutRequest request)
    {
        CurrentRecord before = Find(request.Key);
        bool answersPrevious = request.PrevKv && TryAnswerWith(before);
        if (request.IgnoreValue || answersPrevious)
        {
            before = new CurrentRecord(Read(before, withValue: true));
        }

        KeyValue? old = before.Kv;
        var revision = new Revision(_mainRevision + 1, _subRevision++);
        KeyValue kv = VersionOf(request, old, revision.Main);
        Tell(Event.Types.EventType.Put, kv, before);
        Write(kv, before, revision, request.IgnoreValue);
        return AnswersAreWanted ? new PutResponse { Header = Header(), PrevKv = request.PrevKv ? old : null } : UnwantedAnswers.Put;
    }

    /// <summary>What a put makes of a key.</summary>
    public static KeyValue VersionOf(PutRequest request, KeyValue? old, long revision) => new()
    {
        Key = request.Key,
        Value = request.IgnoreValue ? old!.Value : request.Value,
        CreateRevision = old?.CreateRevision ?? revision,
        ModRevision = revision,
        Version = (old?.Version ?? 0) + 1,
        Lease = request.IgnoreLease ? old!.Lease : request.Lease,
    };

    /// <summary>Stores a version of a key, and makes it the current one.</summary>
    private void Write(KeyValue kv, CurrentRecord before, Revision revision, bool keepsValue = false)
    {
        KeyValue? old = before.Kv;
        ReadOnlySpan<byte> bytes = Encode(kv);
        int length = bytes.Length;
        EngineBatch batch = engine.Batch;
        byte[]? reference = PutCurrent(kv.Key, revision, bytes);
        batch.Put(KeyLayout.WriteHistory(KeyRoom(KeyLayout.MaxHistoryLength), revision, tombstone: false), bytes);
        PutIndex(kv.Key, revision, tombstone: false, length);
        DataBytes += KeyLayout.CurrentLength(kv.Key.Length) + length + 1 + Mvcc.Revision.Length + length
            - (old is null ? 0 : KeyLayout.CurrentLength(old.Key.Length) + before.FullLength);
        HistoryBytes += 1 + Mvcc.Revision.Length + length;
        if (old is null)
        {
            CountKey(kv.Key, 1, revision);
        }

        long oldLease = old?.Lease ?? 0;
        if (oldLease != kv.Lease)
        {
            Detach(oldLease, kv.Key);
            if (kv.Lease != 0)
            {
                batch.Put(KeyLayout.WriteAttachment(KeyRoom(KeyLayout.AttachmentLength(kv.Key.Length)), kv.Lease, kv.Key.Span), default);
                DataBytes += KeyLayout.AttachmentLength(kv.Key.Length);
                caches.Leases.Change(kv.Lease, _mainRevision + 1);
            }
        }

        bool dropsValue = keepsValue && IsLarge && (!_changed.TryGet(kv.Key, out BatchChanges.Change earlier) || earlier.KeepsValue);
        _changed.Set(kv.Key, new BatchChanges.Change(dropsValue ? new KeyValueFields(kv).WithoutValue() : kv, Existed: old is not null, reference, dropsValue));
    }

    /// <summary>A deletion, as part of a transaction.</summary>
    public DeleteRangeResponse DoDelete(DeleteRangeRequest request)
    {
        var range = new KeyRange(request.Key, request.RangeEnd);
        DeleteRangeResponse? response = AnswersAreWanted ? new() : null;
        RepeatedField<KeyValue>? previous = request.PrevKv ? response?.PrevKvs : null;
        long first = _subRevision;
        if (!range.IsSingle)
        {
            DeleteAll(range, previous);
        }
        else if (Find(request.Key) is { Kv: not null } single)
        {
            Delete(AddTo(previous, single));
        }

        if (response is null)
        {
            return UnwantedAnswers.DeleteRange;
        }

        response.Header = Header();
        response.Deleted = _subRevision - first;
        return response;
    }

    private void DeleteAll(KeyRange range, RepeatedField<KeyValue>? previous)
    {
        long first = _subRevision;
        ForEach(range, Revision, record =>
        {
            Delete(AddTo(previous, CurrentRecord.Read(record)), isHidden: IsLarge);
            return true;
        });
        if (IsLarge && _subRevision > first)
        {
            _changed.Hide(range);
        }
    }

    /// <summary>Adds a record to an answer, if one is wanted and it fits. Returns the record, with its value if that was read.</summary>
    private CurrentRecord AddTo(RepeatedField<KeyValue>? answer, CurrentRecord record)
    {
        if (answer is null || !TryAnswerWith(record))
        {
            return record;
        }

        answer.Add(Read(record, withValue: true)!);
        return new CurrentRecord(answer[^1]);
    }

    private bool TryAnswerWith(CurrentRecord record) => AnswersAreWanted && record.Kv is not null && Budget.TryTake(record.FullLength);

    private void CountKey(ByteString key, int difference, Revision revision)
    {
        Keys += difference;

        // A standby loads versions of any revision, but readers have seen none of them yet.
        caches.Keys.Change(key.Span, difference, Math.Max(revision.Main, _committedRevision + 1));
    }

    /// <returns>The reference that was stored; null when the value was.</returns>
    private byte[]? PutCurrent(ByteString key, Revision revision, ReadOnlySpan<byte> keyValue)
    {
        ReadOnlySpan<byte> current = KeyLayout.WriteCurrent(KeyRoom(KeyLayout.CurrentLength(key.Length)), key.Span);
        byte[]? reference = ValueReference.To(keyValue, revision, MinReferencedBytes);
        engine.Batch.PutInPlaceOf(current, keyValue, reference is null ? keyValue : reference);
        HasReferences |= reference is not null;
        return reference;
    }

    /// <param name="before">The key to delete.</param>
    /// <param name="isHidden">The caller hides the key's whole range or lease (<see cref="BatchChanges"/>).</param>
    private void Delete(CurrentRecord before, bool isHidden = false)
    {
        KeyValue old = before.Kv!;
        var revision = new Revision(_mainRevision + 1, _subRevision++);
        Erase(old.Key, before, revision, isHidden);

        // A stored deletion has its revision in the key. The event that watchers get needs it in the value.
        Tell(Event.Types.EventType.Delete, new KeyValue { Key = old.Key, ModRevision = revision.Main }, before);
    }

    /// <summary>Stores a deletion. Only in a snapshot's history can the version before it be missing.</summary>
    private void Erase(ByteString key, CurrentRecord before, Revision revision, bool isHidden = false)
    {
        KeyValue? old = before.Kv;
        EngineBatch batch = engine.Batch;
        if (old is not null)
        {
            batch.Delete(KeyLayout.WriteCurrent(KeyRoom(KeyLayout.CurrentLength(key.Length)), key.Span));
            DataBytes -= KeyLayout.CurrentLength(key.Length) + before.FullLength;
            CountKey(key, -1, revision);
        }

        ReadOnlySpan<byte> bytes = Encode(new KeyValue { Key = key });
        int length = bytes.Length;
        batch.Put(KeyLayout.WriteHistory(KeyRoom(KeyLayout.MaxHistoryLength), revision, tombstone: true), bytes);
        PutIndex(key, revision, tombstone: true, length);
        DataBytes += KeyLayout.MaxHistoryLength + length;
        HistoryBytes += KeyLayout.MaxHistoryLength + length;
        Detach(old?.Lease ?? 0, key);
        if (!isHidden || _changed.Has(key.Span))
        {
            _changed.Set(key, new BatchChanges.Change(Now: null, Existed: old is not null));
        }
    }

    private void Detach(long lease, ByteString key)
    {
        if (lease != 0)
        {
            engine.Batch.Delete(KeyLayout.WriteAttachment(KeyRoom(KeyLayout.AttachmentLength(key.Length)), lease, key.Span));
            DataBytes -= KeyLayout.AttachmentLength(key.Length);
            caches.Leases.Change(lease, _mainRevision + 1);
        }
    }

    private void PutIndex(ByteString key, Revision revision, bool tombstone, int length)
    {
        ReadOnlySpan<byte> index = KeyLayout.WriteIndex(KeyRoom(KeyLayout.MaxIndexLength(key.Length)), key.Span, revision);
        engine.Batch.Put(index, KeyLayout.WriteIndexValue(_indexValue, tombstone, length));
        DataBytes += index.Length + KeyLayout.IndexValueLength;
    }

    private void Tell(Event.Types.EventType type, KeyValue kv, CurrentRecord previous)
    {
        _heldBytes += ChangeOverheadBytes + (2L * kv.Key.Length) + (previous.Kv?.Value.Length ?? 0);
        Events.Add(type, kv, previous, IsLarge);
    }

    private void EndTransaction()
    {
        if (_subRevision > 0)
        {
            _mainRevision++;
            _subRevision = 0;
            Events.EndRevision(_mainRevision);
        }
    }

    private ResponseHeader Header() => new() { Revision = Revision };

    private Span<byte> KeyRoom(int length)
    {
        if (_keyRoom.Length < length)
        {
            _keyRoom = new byte[length * 2];
        }

        return _keyRoom;
    }

    private ReadOnlySpan<byte> Encode(KeyValue kv)
    {
        int size = kv.CalculateSize();
        if (_valueRoom.Length < size)
        {
            _valueRoom = new byte[size * 2];
        }

        Span<byte> room = _valueRoom.AsSpan(0, size);
        kv.WriteTo(room);
        return room;
    }
}
