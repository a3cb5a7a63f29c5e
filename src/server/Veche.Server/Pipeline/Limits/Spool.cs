using System.Buffers;
using Veche.Log;

namespace Veche.Server.Limits;

/// <summary>
/// A queue of bytes that wait for a client: a request that is still arriving, or a response that is not read yet. It uses memory while there is some, and
/// then <see cref="ScratchSpace"/>, so that no call has to wait for this memory. Not thread-safe.
/// </summary>
internal sealed class Spool(ConnectionMemory connection) : IBufferWriter<byte>, IDisposable
{
    /// <summary>Larger arrays would cause full garbage collections.</summary>
    private const int MaxBlockBytes = 64 << 10;

    [ThreadStatic]
    private static byte[]? _readBuffer;

    private readonly Queue<Block> _blocks = new();
    private Block? _last;
    private byte[] _staging = [];

    /// <summary>Bytes of the first block that were consumed.</summary>
    private int _skipped;

    public long Length { get; private set; }

    /// <summary>Adds bytes that exist already, such as a response. If the disk does not take them, they stay in memory beyond its share.</summary>
    public void Append(ReadOnlySpan<byte> data) => Append(data, mayRefuse: false);

    /// <summary>False when neither memory nor the disk takes all of the bytes. A small message is always taken, so that keep-alives and unlocks pass.</summary>
    public bool TryAppend(ReadOnlySpan<byte> data) => Append(data, mayRefuse: true);

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_staging.Length < Math.Max(1, sizeHint))
        {
            EndWriting();
            _staging = ResponseBuffers.Rent(Math.Max(ScratchSpace.BlockBytes, sizeHint));
        }

        return _staging;
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Advance(int count) => Append(_staging.AsSpan(0, count));

    /// <summary>Frees the buffer of <see cref="GetMemory"/>.</summary>
    public void EndWriting() => ResponseBuffers.Return(Interlocked.Exchange(ref _staging, []));

    /// <summary>The bytes from an offset to the end of their block. Valid until this thread reads from a spool again.</summary>
    /// <exception cref="IOException">The disk does not return what was written.</exception>
    public ReadOnlySpan<byte> Peek(long offset = 0)
    {
        offset += _skipped;
        foreach (Block block in _blocks)
        {
            if (offset < block.Length)
            {
                return block.Read()[(int)offset..];
            }

            offset -= block.Length;
        }

        return default;
    }

    /// <summary>Consumes as many bytes as fit. The spool must have them.</summary>
    public void Read(Span<byte> into)
    {
        for (int bytes; !into.IsEmpty; into = into[bytes..])
        {
            ReadOnlySpan<byte> next = Peek();
            bytes = Math.Min(next.Length, into.Length);
            next[..bytes].CopyTo(into);
            Skip(bytes);
        }
    }

    public void Skip(int bytes)
    {
        Length -= bytes;
        for (_skipped += bytes; _blocks.TryPeek(out Block? first) && _skipped >= first.Length; _skipped -= first.Length)
        {
            Release(_blocks.Dequeue());
        }
    }

    /// <summary>Passes everything to a transport, one piece at a time. The second argument of <paramref name="send"/> is true for the last piece.</summary>
    public async Task DrainAsync(Func<ReadOnlyMemory<byte>, bool, ValueTask> send)
    {
        EndWriting();
        while (Length > 0)
        {
            int bytes = (int)Math.Min(Length, connection.IsClosed ? ClientMemory.MinSendBytes : connection.Member.SendBytes);
            byte[] piece = ResponseBuffers.Rent(bytes);
            Read(piece.AsSpan(0, bytes));

            // The fixed charge of a call covers a small piece.
            long chargedBytes = bytes > ClientMemory.MinSendBytes ? 2 * bytes : 0;
            connection.Add(0, chargedBytes);
            try
            {
                await send(piece.AsMemory(0, bytes), Length == 0).ConfigureAwait(false);
                ResponseBuffers.Return(piece);
            }
            finally
            {
                connection.Add(0, -chargedBytes);
            }
        }
    }

    public void Dispose()
    {
        EndWriting();
        (Length, _skipped) = (0, 0);
        while (_blocks.TryDequeue(out Block? block))
        {
            Release(block);
        }
    }

    private bool Append(ReadOnlySpan<byte> data, bool mayRefuse)
    {
        for (bool usesDisk = true; !data.IsEmpty;)
        {
            if (_last is not { FreeBytes: > 0 } && !TryGrow(Length + data.Length, usesDisk, mayRefuse))
            {
                return false;
            }

            int bytes = Math.Min(data.Length, _last!.FreeBytes);
            usesDisk = _last.TryAppend(data[..bytes], connection.Member.Scratch);
            data = usesDisk ? data[bytes..] : data;
            Length += usesDisk ? bytes : 0;
        }

        return true;
    }

    private bool TryGrow(long length, bool usesDisk, bool mayRefuse)
    {
        int bytes = (int)Math.Min(length, MaxBlockBytes);
        bool isSmall = length <= MemoryBudget.SmallMessageBytes;
        bool prefersMemory = connection.MayBuffer(bytes, isSmall);
        if (!prefersMemory && usesDisk && connection.Member.TryMakeScratchRoom(connection) && connection.Member.Scratch.TryTake() is { } onDisk)
        {
            _last = new Block(null, onDisk);
            connection.Add(0, scratchBytes: ScratchSpace.BlockBytes);
        }
        else if (prefersMemory || isSmall || !mayRefuse || connection.HasBufferRoom)
        {
            _last = new Block(ResponseBuffers.Rent(bytes), default);
            connection.Add(0, _last.Buffer!.Length);
        }
        else
        {
            return false;
        }

        _blocks.Enqueue(_last);
        return true;
    }

    private void Release(Block block)
    {
        _last = block == _last ? null : _last;
        if (block.Buffer is { } buffer)
        {
            connection.Add(0, -buffer.Length);
            ResponseBuffers.Return(buffer);
        }
        else
        {
            connection.Member.Scratch.Return(block.OnDisk);
            connection.Add(0, scratchBytes: -ScratchSpace.BlockBytes);
        }
    }

    /// <summary>Its bytes are in <see cref="Buffer"/>, or else on disk.</summary>
    private sealed class Block(byte[]? buffer, ScratchSpace.Block onDisk)
    {
        private uint _checksum = Checksum.Begin;

        public byte[]? Buffer => buffer;

        public ScratchSpace.Block OnDisk => onDisk;

        public int Length { get; private set; }

        public int FreeBytes { get; private set; } = buffer?.Length ?? ScratchSpace.BlockBytes;

        /// <summary>False when the disk fails. The block then keeps what it has, and takes no more.</summary>
        public bool TryAppend(ReadOnlySpan<byte> data, ScratchSpace scratch)
        {
            if (buffer is not null)
            {
                data.CopyTo(buffer.AsSpan(Length));
            }
            else if (scratch.TryWrite(onDisk, Length, data))
            {
                _checksum = Checksum.Add(_checksum, data);
            }
            else
            {
                FreeBytes = 0;
                return false;
            }

            (Length, FreeBytes) = (Length + data.Length, FreeBytes - data.Length);
            return true;
        }

        public ReadOnlySpan<byte> Read()
        {
            Span<byte> bytes = (buffer ?? (_readBuffer ??= new byte[ScratchSpace.BlockBytes])).AsSpan(0, Length);
            return buffer is not null || (onDisk.Read(bytes) == Length && Checksum.Add(Checksum.Begin, bytes) == _checksum)
                ? bytes
                : throw new IOException("a scratch file has a wrong checksum; check the member's disk");
        }
    }
}
