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
public sealed class RangeMessage : IAnswerMessage
{
    private const uint HeaderTag = (1 << 3) | 2;
    private const uint KeyValuesTag = (2 << 3) | 2;
    private const uint MoreTag = 3 << 3;
    private const uint CountTag = 4 << 3;

    private readonly RangeRequest _request;
    private readonly CommittedKeyValues _source;
    private readonly IEngineView _view;
    private readonly PageCounts _pages;
    private readonly long? _pastRevision;
    private readonly Window _window = new();
    private readonly PendingValues _values;
    private ByteString _from;
    private long _keys;
    private long _keysWritten;
    private long _bytesWritten;
    private long _count;
    private bool _more;
    private long? _length;
    private readonly bool _ownsView;

    internal RangeMessage(RangeRequest request, CommittedKeyValues source, IEngineView view, PageCounts pages, bool ownsView = true)
    {
        _ownsView = ownsView;
        _request = request;
        _source = source;
        _view = view;
        _pages = pages;
        _values = new PendingValues(view);
        _from = request.Key;
        _pastRevision = request.Revision <= 0 || request.Revision == source.Revision ? null : request.Revision;
        Header = new ResponseHeader { Revision = source.Revision };
    }

    /// <inheritdoc/>
    public ResponseHeader Header { get; }

    /// <summary>Bytes of the message that are in memory at a time: a page of a usual size is then read only once. Default 4 MiB.</summary>
    public int MaxBeginningBytes { get; set; } = 4 << 20;

    /// <summary>Called once, when the message is disposed. Default: none.</summary>
    internal Action? Ended { get; set; }

    /// <inheritdoc/>
    public long Measure()
    {
        long limit = _request.Limit > 0 ? _request.Limit : long.MaxValue;
        ByteString? last = null;
        ByteString? next = null;
        ByteString? behindBeginning = null;
        WriteField(_window, HeaderTag, Header.ToByteArray());
        long bytes = _window.Length;
        Visit(record =>
        {
            if (_keys == limit)
            {
                next = KeyOf(record);
                return false;
            }

            _keys++;
            bytes += FieldLength(ValueReference.FullLength(record));
            if (_keys == limit)
            {
                last = KeyOf(record);
            }

            if (behindBeginning is null && _window.Length + FieldLength(ValueReference.FullLength(record)) <= MaxBeginningBytes)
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
        _window.Complete();
        _from = behindBeginning ?? _from;
        _more = next is not null;
        _count = next is null ? _keys : RangeQuery.CountWithRest(_request, _source, next, last!, _keys, _pages);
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

        if (_window.Length == 0 && _keysWritten < _keys)
        {
            Refill(Math.Max(MaxBeginningBytes, maxBytes));
        }

        if (_window.WriteNext(into, Math.Max(1, maxBytes)))
        {
            return true;
        }

        if (_more)
        {
            WriteNumber(into, MoreTag, 1);
        }

        if (_count != 0)
        {
            WriteNumber(into, CountTag, (ulong)_count);
        }

        return _bytesWritten == _length ? false : throw new InvalidOperationException($"The message has {_bytesWritten} bytes; it was measured as {_length}.");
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
            if (_window.Length > 0 && _window.Length + FieldLength(ValueReference.FullLength(record)) > maxBytes)
            {
                _from = KeyOf(record);
                return false;
            }

            Add(record);
            return _keysWritten < _keys;
        });
        _values.Resolve();
        _window.Complete();
    }

    /// <summary>For a reference it leaves a gap, which <see cref="PendingValues.Resolve"/> fills.</summary>
    private void Add(ReadOnlySpan<byte> record)
    {
        _keysWritten++;
        if (!ValueReference.Is(record))
        {
            WriteField(_window, KeyValuesTag, record);
            return;
        }

        int length = ValueReference.FullLength(record);
        WriteNumber(_window, KeyValuesTag, (ulong)length);
        _values.Add(record, _window.GetMemory(length)[..length]);
        _window.Advance(length);
        _bytesWritten += length;
    }

    private void Visit(MvccReader.RecordVisitor visit)
    {
        var rest = new KeyRange(_from, _request.RangeEnd);
        MvccReader.RecordVisitor given = _request.KeysOnly
            ? record => visit(ValueReference.Is(record)
                ? ValueReference.Inline(record)
                : RangeQuery.WithoutValue(KeyValue.Parser.ParseFrom(record)).ToByteArray())
            : visit;
        if (_pastRevision is { } revision)
        {
            MvccReader.ForEachRecordAt(_view, rest, revision, given);
        }
        else
        {
            MvccReader.ForEachRecord(_view, rest, given);
        }
    }

    /// <summary>The key is the first field of a key-value, and always there.</summary>
    private static ByteString KeyOf(ReadOnlySpan<byte> record)
    {
        ReadOnlySpan<byte> keyValue = ValueReference.Inline(record);
        int length = 0;
        int position = 1;
        for (int shift = 0; ; shift += 7)
        {
            byte part = keyValue[position++];
            length |= (part & 0x7f) << shift;
            if (part < 0x80)
            {
                return ByteString.CopyFrom(keyValue.Slice(position, length));
            }
        }
    }

    private static long FieldLength(int bytes) => 1 + CodedOutputStream.ComputeUInt32Size((uint)bytes) + bytes;

    private void WriteField(IBufferWriter<byte> into, uint tag, ReadOnlySpan<byte> bytes)
    {
        WriteNumber(into, tag, (ulong)bytes.Length);
        into.Write(bytes);
        _bytesWritten += bytes.Length;
    }

    private void WriteNumber(IBufferWriter<byte> into, uint tag, ulong number)
    {
        Span<byte> room = into.GetSpan(11);
        room[0] = (byte)tag;
        int length = 1;
        while (number >= 0x80)
        {
            room[length++] = (byte)(number | 0x80);
            number >>= 7;
        }

        room[length++] = (byte)number;
        into.Advance(length);
        _bytesWritten += length;
    }

    /// <summary>The part of the message that is read and not yet sent, in pooled buffers.</summary>
    private sealed class Window : IBufferWriter<byte>, IDisposable
    {
        private const int SmallBufferBytes = 64 << 10;

        /// <summary>For a long message: the pool keeps only a few dozen buffers of each size.</summary>
        private const int LargeBufferBytes = 512 << 10;

        private readonly Queue<(byte[] Buffer, int Length)> _full = new();
        private byte[] _buffer = [];
        private int _used;

        /// <summary>So much of the first full buffer has been written.</summary>
        private int _written;

        public long Length { get; private set; }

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
                _buffer = ArrayPool<byte>.Shared.Rent(Math.Max(Length < LargeBufferBytes ? SmallBufferBytes : LargeBufferBytes, sizeHint));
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
                    ArrayPool<byte>.Shared.Return(_full.Dequeue().Buffer);
                }
            }

            return left < maxBytes;
        }

        public void Dispose()
        {
            Complete();
            while (_full.TryDequeue(out (byte[] Buffer, int Length) next))
            {
                ArrayPool<byte>.Shared.Return(next.Buffer);
            }
        }
    }
}
