using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>
/// The answer to a range as the bytes of one message, a <see cref="RangeResponse"/>, that are made piece by piece: all of the one state it was opened on,
/// whatever is applied or compacted meanwhile, and never more than one window of it in memory. A message says first how long it is, so what
/// follows the first window is walked over twice: <see cref="Measure"/>, then <see cref="WriteNext"/> until it answers false. Not for several threads at once.
/// </summary>
internal sealed class RangeMessage : IAnswerMessage
{
    private const int HeaderTag = (1 << 3) | 2;
    private const int KeyValuesTag = (2 << 3) | 2;
    private const int MoreTag = 3 << 3;
    private const int CountTag = 4 << 3;
    private const int MaxCachedBytes = 2 << 20;

    private readonly RangeRequest _request;
    private readonly CommittedKeyValues _source;
    private readonly IEngineView _view;
    private readonly ReadCaches _caches;
    private readonly Window _window = new();
    private readonly PendingValues _values;

    /// <summary>Replaced versions are in no cache of values, so they come through the block cache.</summary>
    private readonly PendingValues _replaced;
    private ByteString _from;
    private long _keys;
    private long _keysFiltered;
    private long _keysWritten;
    private long _bytesWritten;
    private long _cachedBytes;
    private long _count;
    private bool _more;
    private long? _length;
    private readonly bool _ownsView;

    internal RangeMessage(RangeRequest request, CommittedKeyValues source, IEngineView view, ReadCaches caches, bool ownsView = true)
    {
        _ownsView = ownsView;
        _request = request;
        _source = source;
        _view = view;
        _caches = caches;
        _values = new PendingValues(view.ForLongWalk());
        _replaced = new PendingValues(view);
        _from = request.Key;
        Header = new ResponseHeader { Revision = source.Revision };
    }

    /// <inheritdoc/>
    public ResponseHeader Header { get; }

    /// <summary>Bytes of the message that are in memory at a time: a page of a usual size is then read only once. Default 4 MiB.</summary>
    public int MaxBeginningBytes { get; set; } = 4 << 20;

    /// <summary>Called once, when the message is disposed. Default: none.</summary>
    internal Action? Ended { get; set; }

    /// <summary>The largest key-value that <see cref="Measure"/> has found. It is in memory whole, whatever <see cref="MaxBeginningBytes"/> is.</summary>
    internal int MaxKeyValueBytes { get; private set; }

    internal long BytesWritten => _bytesWritten;

    /// <summary>The next <see cref="WriteNext"/> needs nothing from the store.</summary>
    private bool NextPieceIsRead => _window.Length > 0 || _keysWritten == _keys;

    /// <inheritdoc/>
    public long Measure()
    {
        long limit = RangeQuery.LimitOf(_request);
        ByteString? last = null;
        ByteString? behindBeginning = null;
        WriteField(_window, HeaderTag, Header.ToByteArray());
        long bytes = _window.Length;
        Visit(record =>
        {
            if (_keys == limit)
            {
                _more = true;
                return false;
            }

            _keys++;
            MaxKeyValueBytes = Math.Max(MaxKeyValueBytes, ValueReference.FullLength(record));
            bytes += FieldWriter.LengthOf(ValueReference.FullLength(record));
            if (_keys == limit)
            {
                last = KeyOf(record);
            }

            if (behindBeginning is null && _window.Length + FieldWriter.LengthOf(ValueReference.FullLength(record)) <= MaxBeginningBytes)
            {
                Add(record);
            }
            else
            {
                behindBeginning ??= KeyOf(record);
            }

            return true;
        });
        _values.Resolve();
        _replaced.Resolve();
        _window.Complete();
        _from = behindBeginning ?? _from;
        _count = _more ? RangeQuery.CountWithRest(_request, _source, last!, _keys, _caches.Pages) : _keys + _keysFiltered;
        bytes += _more ? 2 : 0;
        bytes += _count == 0 ? 0 : 1 + CodedOutputStream.ComputeInt64Size(_count);
        _length = bytes;
        return bytes;
    }

    /// <inheritdoc/>
    public bool WriteNext(IBufferWriter<byte> into, int maxBytes)
    {
        if (_length is null)
        {
            throw new InvalidOperationException("The message has not been measured.");
        }

        if (!NextPieceIsRead)
        {
            Refill(Math.Max(MaxBeginningBytes, maxBytes));
        }

        if (_window.WriteNext(into, Math.Max(1, maxBytes)) && (_window.Length > 0 || _keysWritten < _keys))
        {
            return true;
        }

        if (_more)
        {
            WriteNumber(into, MoreTag, 1);
        }

        if (_count != 0)
        {
            WriteNumber(into, CountTag, _count);
        }

        return _bytesWritten == _length ? false : throw new InvalidOperationException($"The message has {_bytesWritten} bytes; it was measured as {_length}.");
    }

    /// <summary>Like <see cref="WriteNext"/>, but it writes all that it has read, and so keeps no memory.</summary>
    internal bool WriteWindow(IBufferWriter<byte> into, int pieceBytes)
    {
        bool more;
        do
        {
            more = WriteNext(into, pieceBytes);
        }
        while (more && NextPieceIsRead);
        return more;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _window.Dispose();
        Ended?.Invoke();
        Ended = null;
        if (_ownsView)
        {
            _view.Dispose();
        }
    }

    /// <summary>A walk of its own for each window: one that waits for a slow client would keep the engine from letting go of what it has written.</summary>
    private void Refill(int maxBytes)
    {
        Visit(record =>
        {
            if (_window.Length > 0 && _window.Length + FieldWriter.LengthOf(ValueReference.FullLength(record)) > maxBytes)
            {
                _from = KeyOf(record);
                return false;
            }

            Add(record);
            return _keysWritten < _keys;
        });
        _values.Resolve();
        _replaced.Resolve();
        _window.Complete();
    }

    /// <summary>For a value that is not in memory it leaves a gap, which <see cref="PendingValues.Resolve"/> fills.</summary>
    private void Add(ReadOnlySpan<byte> record)
    {
        _keysWritten++;
        if (!ValueReference.Is(record))
        {
            WriteField(_window, KeyValuesTag, record);
            return;
        }

        int length = ValueReference.FullLength(record);
        WriteNumber(_window, KeyValuesTag, length);
        Memory<byte> target = _window.GetMemory(length)[..length];
        if (ValueReference.ModRevisionOf(record) == 0)
        {
            _replaced.Add(record, target);
        }
        else if (!_caches.Values.TryCopy(record, target.Span))
        {
            _values.Add(record, target);
        }

        _window.Advance(length);
        _bytesWritten += length;
    }

    /// <summary>The first keys come through the block cache, since pages and short lists are read again and again. The rest of a long list bypasses it.</summary>
    private void Visit(MvccReader.RecordVisitor visit)
    {
        var rest = new KeyRange(_from, _request.RangeEnd);
        long revision = RangeQuery.RevisionOf(_request, _source);
        bool defersVersions = !_request.KeysOnly && !RangeQuery.IsFiltered(_request);
        ByteString? uncached = null;
        bool Give(ReadOnlySpan<byte> record)
        {
            if (!RangeQuery.Passes(_request, record))
            {
                _keysFiltered++;
                return true;
            }

            return visit(_request.KeysOnly ? WithoutValue(record) : record);
        }

        _source.ForEach(rest, revision, defersVersions, record =>
        {
            _cachedBytes += record.Length;
            uncached = _cachedBytes > MaxCachedBytes ? KeyOf(record) : null;
            return uncached is null && Give(record);
        });
        if (uncached is not null)
        {
            _source.ForLongWalk().ForEach(rest.From(uncached), revision, defersVersions, Give);
        }
    }

    private static ReadOnlySpan<byte> WithoutValue(ReadOnlySpan<byte> record) =>
        ValueReference.Is(record) ? ValueReference.Inline(record) : new KeyValueFields(record).WithoutValue().ToByteArray();

    private static ByteString KeyOf(ReadOnlySpan<byte> record) => ByteString.CopyFrom(new KeyValueFields(record).Key);

    private void WriteField(IBufferWriter<byte> into, int tag, ReadOnlySpan<byte> bytes)
    {
        WriteNumber(into, tag, bytes.Length);
        into.Write(bytes);
        _bytesWritten += bytes.Length;
    }

    private void WriteNumber(IBufferWriter<byte> into, int tag, long number)
    {
        Span<byte> rest = into.GetSpan(FieldWriter.MaxNumberBytes)[..FieldWriter.MaxNumberBytes];
        FieldWriter.Write(ref rest, tag, number);
        int length = FieldWriter.MaxNumberBytes - rest.Length;
        into.Advance(length);
        _bytesWritten += length;
    }

    /// <summary>The part of the message that is read and not yet sent, in pooled buffers.</summary>
    private sealed class Window : IBufferWriter<byte>, IDisposable
    {
        /// <summary>For the header: a transaction may have thousands of ranges that keep nothing else.</summary>
        private const int FirstBufferBytes = 128;
        private const int SmallBufferBytes = 64 << 10;

        /// <summary>For a long message: the pool keeps only a few dozen buffers of each size.</summary>
        private const int LargeBufferBytes = 512 << 10;

        private readonly Queue<(byte[] Buffer, int Length)> _full = new();
        private byte[] _buffer = [];
        private int _used;

        /// <summary>So much of the first full buffer has been written.</summary>
        private int _written;

        public long Length { get; private set; }

        private int NextBufferBytes => Length switch
        {
            0 => FirstBufferBytes,
            < LargeBufferBytes => SmallBufferBytes,
            _ => LargeBufferBytes,
        };

        public void Advance(int count)
        {
            _used += count;
            Length += count;
        }

        public Memory<byte> GetMemory(int sizeHint = 0)
        {
            if (_buffer.Length - _used < Math.Max(1, sizeHint))
            {
                Complete();
                _buffer = Rent(Math.Max(NextBufferBytes, sizeHint));
            }

            return _buffer.AsMemory(_used);
        }

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        /// <summary>No more comes.</summary>
        public void Complete()
        {
            if (_buffer.Length > 0)
            {
                _full.Enqueue((_buffer, _used));
                _buffer = [];
                _used = 0;
            }
        }

        /// <summary>Writes up to so many bytes of it; false when there are none.</summary>
        public bool WriteNext(IBufferWriter<byte> into, int maxBytes)
        {
            int left = maxBytes;
            while (left > 0 && _full.TryPeek(out (byte[] Buffer, int Length) next))
            {
                int length = Math.Min(left, next.Length - _written);
                next.Buffer.AsSpan(_written, length).CopyTo(into.GetSpan(length));
                into.Advance(length);
                left -= length;
                Length -= length;
                _written += length;
                if (_written == next.Length)
                {
                    _written = 0;
                    Return(_full.Dequeue().Buffer);
                }
            }

            return left < maxBytes;
        }

        public void Dispose()
        {
            Complete();
            while (_full.TryDequeue(out (byte[] Buffer, int Length) next))
            {
                Return(next.Buffer);
            }
        }

        /// <summary>The pool would keep the buffers of the largest values by the dozen.</summary>
        private static byte[] Rent(int bytes) => bytes <= LargeBufferBytes ? ArrayPool<byte>.Shared.Rent(bytes) : GC.AllocateUninitializedArray<byte>(bytes);

        private static void Return(byte[] buffer)
        {
            if (buffer.Length <= LargeBufferBytes)
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }
}
