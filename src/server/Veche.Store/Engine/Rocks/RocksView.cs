using System.Runtime.CompilerServices;

namespace Veche.Store.Engine.Rocks;

/// <summary>A snapshot of the database, shared and counted: it goes with its last user.</summary>
internal sealed class RocksView : IEngineView
{
    private readonly RocksDatabase _shared;
    private readonly nint _database;
    private readonly nint _snapshot;
    private readonly nint _options = RocksNative.CreateReadOptions();
    private readonly nint _passingOptions = RocksNative.CreateReadOptions();
    private readonly SortedWrites[] _recent;
    private readonly RocksHealth _health;
    private readonly StrongBox<int> _open;
    private int _users = 1;

    /// <param name="database">Where the files are.</param>
    /// <param name="recent">What was committed and is in no file yet, the oldest first.</param>
    /// <param name="health">Told of damage.</param>
    /// <param name="open">Counts this view for as long as it holds its snapshot.</param>
    public RocksView(RocksDatabase database, SortedWrites[] recent, RocksHealth health, StrongBox<int> open)
    {
        _open = open;
        Interlocked.Increment(ref open.Value);
        _recent = recent;
        _health = health;
        _shared = database;
        _shared.Share();
        _database = database.Handle;
        _snapshot = RocksNative.CreateSnapshot(_database);
        Configure(_options, isLongWalk: false);
        Configure(_passingOptions, isLongWalk: true);
    }

    /// <summary>The engine closes it before it gives the view up.</summary>
    public SpareIterator Spare { get; } = new();

    public void Share() => Interlocked.Increment(ref _users);

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        _shared.Warmer.NoteRead(key);
        return RocksRead.TryGet(_recent, key, out byte[]? value) ? value : RocksRead.Get(_database, _options, _health, key);
    }

    public ReadOnlySpan<byte> Get(scoped ReadOnlySpan<byte> key, scoped ref byte[] buffer)
    {
        _shared.Warmer.NoteRead(key);
        return RocksRead.TryGet(_recent, key, out byte[]? value) ? value : RocksRead.Get(_database, _options, _health, key, ref buffer);
    }

    public void GetMany(ReadOnlySpan<byte> keys, int keyBytes, ValueVisitor visit)
    {
        _shared.Warmer.NoteRead(keys);
        Span<int> inFiles = stackalloc int[keys.Length / keyBytes];
        int count = 0;
        for (int i = 0; i < inFiles.Length; i++)
        {
            if (RocksRead.TryGet(_recent, keys.Slice(i * keyBytes, keyBytes), out byte[]? value))
            {
                visit(i, value);
            }
            else
            {
                inFiles[count++] = i;
            }
        }

        RocksRead.GetMany(_database, _options, _health, keys, keyBytes, inFiles[..count], visit);
    }

    public IEngineIterator OpenIterator() => OpenIterator(_options);

    public IEngineIterator OpenIterator(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => OpenIterator(start, end, isLongWalk: false);

    public IEngineView ForLongWalk() => new PassingView(this);

    public void ReportDamage(string reason) => _health.Damaged?.Invoke(reason);

    public void Dispose()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            RocksNative.DestroyReadOptions(_options);
            RocksNative.DestroyReadOptions(_passingOptions);
            RocksNative.ReleaseSnapshot(_database, _snapshot);
            Interlocked.Decrement(ref _open.Value);
            foreach (SortedWrites run in _recent)
            {
                run.Release();
            }

            _shared.Release();
        }
    }

    private void Configure(nint options, bool isLongWalk)
    {
        RocksNative.SetSnapshot(options, _snapshot);
        if (isLongWalk)
        {
            RocksNative.SetFillCache(options, 0);
            RocksNative.SetReadAhead(options, RocksSizes.ReadAheadBytes);
        }
    }

    private IEngineIterator OpenIterator(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, bool isLongWalk)
    {
        SpareIterator? spare = isLongWalk ? null : Spare;
        if (spare?.Take() is { } used)
        {
            used.Bounds.Set(start, end);
            return Merge(used.Handle, used.Bounds, spare);
        }

        var bounds = new IteratorBounds(start, end);
        Configure(bounds.Options, isLongWalk);
        return Merge(RocksNative.CreateIterator(_database, bounds.Options), bounds, spare);
    }

    private IEngineIterator OpenIterator(nint options) => Merge(RocksNative.CreateIterator(_database, options), bounds: null, spare: null);

    private IEngineIterator Merge(nint iterator, IteratorBounds? bounds, SpareIterator? spare)
    {
        var older = new RocksIterator(iterator, _health, bounds, spare);
        return _recent.Length == 0 ? older : new MergedIterator(new WritesCursor(_recent), older, bounds);
    }

    /// <summary>The same state; what its iterators read does not stay in the cache of blocks. It goes when this one goes.</summary>
    private sealed class PassingView(RocksView view) : IEngineView
    {
        // Without the cache, each look-up would read its file's index and filter again, which takes twice as long as all the rest.
        public byte[]? Get(ReadOnlySpan<byte> key) => view.Get(key);

        public ReadOnlySpan<byte> Get(scoped ReadOnlySpan<byte> key, scoped ref byte[] buffer) => view.Get(key, ref buffer);

        public void GetMany(ReadOnlySpan<byte> keys, int keyBytes, ValueVisitor visit) => view.GetMany(keys, keyBytes, visit);

        public IEngineIterator OpenIterator() => view.OpenIterator(view._passingOptions);

        public IEngineIterator OpenIterator(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => view.OpenIterator(start, end, isLongWalk: true);

        public IEngineView ForLongWalk() => this;

        public void ReportDamage(string reason) => view.ReportDamage(reason);

        public void Dispose() => view.Dispose();
    }
}
