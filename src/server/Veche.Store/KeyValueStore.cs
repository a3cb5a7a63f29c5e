using Google.Protobuf;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Images;
using Veche.Store.Mvcc;
using Veche.Store.Standby;
using Veche.Store.Watching;

namespace Veche.Store;

/// <summary>
/// etcd's data model as a replicated state machine: keys with their history, transactions, leases, and the members' addresses. Applies on one
/// thread; every read may run beside it and sees one state.
/// </summary>
internal sealed partial class KeyValueStore : IStateMachine, IEventHistory, IDisposable
{
    /// <summary>The revision of an empty store, as etcd counts.</summary>
    public const long FirstRevision = 1;

    private readonly IStoreHome _home;
    private readonly StoreOptions _options;
    private readonly System.Threading.Lock _stateLock = new();
    private IKeyValueEngine _engine;
    private StoreMeta _meta;
    private StoreState _state;

    /// <summary>Of the state as it is now; read and changed under the lock, and read by the thread that applies without it.</summary>
    private RecentKeyValues _recent;
    private ReadCaches _caches;
    private long _durableIndex;

    private KeyValueStore(IStoreHome home, StoreOptions options)
    {
        _options = options;
        _home = home;
        _recent = RecentKeyValues.Beside(options.CacheBytes);
        _installer = new Installer(home, () => LargeValueBytes, reason => RemovalFailed?.Invoke(reason));
        _engine = home.OpenEngine();
        Watch(_engine);
        _reclaimer = new HistoryReclaimer(_engine);
        try
        {
            (_meta, _state, _auth) = Load();
            _caches = new ReadCaches(_meta.Revision, options.ValueCacheBytes);
        }
        catch (Exception exception) when (exception is InvalidProtocolBufferException or ArgumentOutOfRangeException or IndexOutOfRangeException)
        {
            _engine.Dispose();
            throw new StateDamagedException($"a stored record makes no sense: {exception.Message}", exception);
        }
        catch
        {
            _engine.Dispose();
            throw;
        }
    }

    private (StoreMeta Meta, StoreState State, AuthView Auth) Load()
    {
        _meta = LoadMeta();
        AdoptHash(_meta);
        _durableIndex = _engine.IsDurable ? _meta.Applied.Index : 0;
        LoadLeases();
        LoadMembers();
        LoadAlarms();
        LoadDowngrade();
        LoadSessions();
        AdoptStandby(StandbyWriter.Read(_engine), _meta);
        return (_meta, StoreState.Of(_engine, _meta), ReadAuth(_engine));
    }

    private void AdoptHash(in StoreMeta meta)
    {
        _appliedHash.Value = meta.AppliedHash;
        _appliedHashSince = meta.AppliedHashSince;
    }

    /// <summary>Place in the log that readers see the state of.</summary>
    public long AppliedIndex => Volatile.Read(ref _state).AppliedIndex;

    /// <summary>What this member has done since it started.</summary>
    public StoreCounters Counters { get; } = new();

    /// <inheritdoc/>
    public LogPosition Applied => _meta.Applied;

    /// <inheritdoc/>
    public bool IsDurable => _engine.IsDurable;

    /// <inheritdoc/>
    public long DurableIndex => Interlocked.Read(ref _durableIndex);

    /// <inheritdoc/>
    public long CurrentRevision => Volatile.Read(ref _state).Revision;

    /// <inheritdoc/>
    public long CompactRevision => Volatile.Read(ref _state).CompactRevision;

    /// <summary>Bytes the data takes where it is kept, roughly: compressed, and with what is not yet cleared away.</summary>
    public long SizeBytes => _engine.SizeBytes;

    /// <summary>
    /// Bytes of keys, values, history, indexes and leases, before compression and without what has been removed. The same on every
    /// member that has reclaimed as much.
    /// </summary>
    public long DataBytes => Volatile.Read(ref _state).DataBytes;

    /// <summary>
    /// What counts against the quota: each version that is kept, once, and the leases. etcd's database holds the same bytes and more, so what fits a quota
    /// there fits it here.
    /// </summary>
    public long UsedBytes => Volatile.Read(ref _state).HistoryBytes + ((long)LeaseCount * KeyLayout.LeaseLength);

    /// <summary>Keys that there are now.</summary>
    public long Keys => Volatile.Read(ref _state).Keys;

    /// <summary>Bytes of memory that what was applied since the last flush takes, roughly; 0 for a store without a directory.</summary>
    public long UnflushedBytes => Volatile.Read(ref _state).Engine.UnflushedBytes;

    /// <inheritdoc cref="IKeyValueEngine.WriteMemoryBytes"/>
    internal long WriteMemoryBytes => Volatile.Read(ref _state).Engine.WriteMemoryBytes;

    internal IKeyValueEngine Engine => Volatile.Read(ref _state).Engine;

    internal ReadCaches Caches => _caches;

    /// <summary>Opens a store, or begins one.</summary>
    /// <exception cref="IOException">The directory cannot be used; the message says why and what to do.</exception>
    public static KeyValueStore Open(StoreOptions options) => new(new StoreHome(options.DataDirectory), options);

    /// <summary>The same over engines of any kind.</summary>
    internal static KeyValueStore Open(IStoreHome home, StoreOptions? options = null) => new(home, options ?? new StoreOptions());

    /// <inheritdoc/>
    public void Flush()
    {
        // Read before the flush: what is applied meanwhile may or may not be in it.
        long index;
        IKeyValueEngine engine;
        lock (_stateLock)
        {
            index = _meta.Applied.Index;
            engine = _engine;
        }

        try
        {
            engine.Flush();
        }
        catch (IOException) when (IsReplaced(engine))
        {
            // The state that took its place was flushed when it was installed.
            return;
        }

        if (engine.IsDurable)
        {
            lock (_stateLock)
            {
                // Another state may have taken its place meanwhile, one of an earlier index even: nothing is known of that.
                _durableIndex = ReferenceEquals(engine, _engine) ? Math.Max(_durableIndex, index) : _durableIndex;
            }
        }
    }

    /// <summary>Which prefixes take the space, as <see cref="UsedBytes"/> counts it. May take long; everything else goes on beside it.</summary>
    /// <exception cref="IOException">The store cannot be read.</exception>
    public Api.Members.UsageReply MeasureUsage(Api.Members.UsageRequest request, CancellationToken cancellationToken)
    {
        using IEngineView view = OpenReading().View.ForLongWalk();
        return SpaceUsage.Measure(view, request, cancellationToken);
    }

    /// <summary>Gives room that is no longer used back to the disk. May take long; everything else goes on beside it.</summary>
    /// <exception cref="StateFullException">There is no space for the new files. Nothing is lost, and the store goes on.</exception>
    /// <exception cref="IOException">It has failed for another reason, or the store was closed first.</exception>
    public void Defragment()
    {
        IKeyValueEngine engine = Volatile.Read(ref _state).Engine;
        try
        {
            engine.Flush();
            engine.Defragment();
        }
        catch (IOException) when (IsReplaced(engine))
        {
            // An installed snapshot has closed it.
            Defragment();
        }
    }

    /// <summary>
    /// Gives the space of reclaimed history back to the disk, where that is worth the writes: afterwards the history's files take about 1.25 times the bytes of
    /// the versions that are kept, or less. Due when <see cref="ReclaimedRevision"/> has risen. May take long; everything else goes on beside it.
    /// </summary>
    /// <param name="cancellationToken">Ends it after the files that are being rewritten. Default: none.</param>
    /// <exception cref="StateFullException">There is no space for the new files. Nothing is lost, and the store goes on.</exception>
    /// <exception cref="IOException">It has failed for another reason, or the store was closed first.</exception>
    public void CollectGarbage(CancellationToken cancellationToken = default) => CollectGarbage(beforeRewrite: null, cancellationToken);

    /// <inheritdoc cref="CollectGarbage(CancellationToken)"/>
    /// <param name="beforeRewrite">Called before each range of files is rewritten. It may wait, to leave the disk to others.</param>
    /// <param name="cancellationToken">Ends it after the files that are being rewritten.</param>
    public void CollectGarbage(Action? beforeRewrite, CancellationToken cancellationToken)
    {
        IKeyValueEngine engine = Volatile.Read(ref _state).Engine;
        KeptHistory? counted = _reclaimer.TakeKept();
        try
        {
            engine.Rewrite(
                KeyLayout.History,
                counted?.Starts,
                (view, parts) => HistoryGarbage.Choose(parts, (counted ?? KeptHistory.Count(view, parts, cancellationToken)).BytesOf(parts)),
                beforeRewrite,
                cancellationToken);
        }
        catch (IOException) when (IsReplaced(engine))
        {
            // An installed snapshot has closed it, and has no garbage.
        }
    }

    /// <summary>A reader that began before the last collection is still open. Files that are rewritten meanwhile keep the versions that it can see.</summary>
    public bool IsGarbageHeld => Volatile.Read(ref _state).Engine.HasViewsOlderThanRewrite;

    private bool IsReplaced(IKeyValueEngine engine) => !ReferenceEquals(engine, Volatile.Read(ref _state).Engine);

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_engine.IsDurable)
        {
            try
            {
                _engine.Flush();
            }
            catch (IOException)
            {
                // It only saves work at the next start: what was not flushed is applied again from the log.
                _durableIndex = 0;
            }
        }

        // After a batch that could not be written the writer still reads, and the engine would stay open.
        _writer?.Dispose();
        _engine.Dispose();
    }

    /// <summary>One state: a view of the engine and the revisions that belong to it.</summary>
    private OpenState OpenReading()
    {
        lock (_stateLock)
        {
            return new OpenState(_engine.OpenView(), _state.Revision, _state.CompactRevision, _auth, _caches);
        }
    }

    private StoreMeta LoadMeta()
    {
        using IEngineView view = _engine.OpenView();
        return view.Get([KeyLayout.Meta]) is { } bytes
            ? StoreMeta.Decode(bytes).Counted(view)
            : new StoreMeta(LogPosition.Zero, FirstRevision, 0, 0, 0, 0, 0, 0);
    }
}
