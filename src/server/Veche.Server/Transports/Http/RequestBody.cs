using System.IO.Pipelines;
using Grpc.Core;
using Veche.Hosting.Threads;
using Veche.Server.Limits;

namespace Veche.Server.Http;

/// <summary>
/// The bytes of a call's requests that have arrived and are not parsed yet. They are always read, and spooled; a message gets its memory only when it is whole.
/// So no request waits for memory that depends on bytes which the member does not read. The HTTP/2 front pushes the bytes, and other transports are pulled.
/// </summary>
internal sealed class RequestBody(CallMemory call) : IDisposable
{
    private const int LargeRequestBytes = 8 << 10;

    private readonly Spool _spool = new(call.Connection);
    private PipeReader? _source;
    private CancellationToken _aborted;
    private TaskCompletionSource? _arrived;
    private long _awaitedBytes;
    private bool _hasEnded;

    /// <summary>Set when bytes could not be spooled. All that follows is dropped.</summary>
    public RpcException? Refusal { get; private set; }

    /// <summary>Called with the number of bytes that the reader has consumed.</summary>
    public Action<int>? Consumed { get; set; }

    public long Length => _spool.Length;

    /// <summary>All has arrived, and is consumed.</summary>
    public bool IsAtEnd => Volatile.Read(ref _hasEnded) && Length == 0;

    /// <param name="source">Where to pull from; null when the front pushes.</param>
    /// <param name="aborted">Ends the reader's waits.</param>
    public void Open(PipeReader? source, CancellationToken aborted) => (_source, _aborted) = (source, aborted);

    /// <summary>Only with a reference to the call.</summary>
    public void Receive(ReadOnlySpan<byte> data, bool isLast)
    {
        lock (_spool)
        {
            Refusal ??= _spool.TryAppend(data) ? null : call.Connection.RefuseSpool();
            Volatile.Write(ref _hasEnded, isLast);
            if (_arrived is not null && (Length >= _awaitedBytes || isLast || Refusal is not null))
            {
                RunNext.Queue(static arrived => arrived.SetResult(), _arrived);
                _arrived = null;
            }
        }

        if (Length >= LargeRequestBytes)
        {
            call.Connection.HoldLargeReads();
        }
    }

    /// <summary>Waits for so many unconsumed bytes. Returns how many there are, which is less only at the end of the body.</summary>
    /// <exception cref="RpcException">They could not be spooled.</exception>
    public async ValueTask<long> WaitAsync(long bytes, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task? arrived = null;
            lock (_spool)
            {
                if (Refusal is not null || Length >= bytes || _hasEnded)
                {
                    return Refusal is null ? Length : throw Refusal;
                }

                if (_source is null)
                {
                    _awaitedBytes = bytes;
                    arrived = (_arrived = new TaskCompletionSource()).Task;
                }
            }

            await (arrived?.WaitAsync(cancellationToken).WaitAsync(_aborted) ?? PullAsync(_source!, cancellationToken)).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="Spool.Peek"/>
    public ReadOnlySpan<byte> Peek(long offset)
    {
        lock (_spool)
        {
            return _spool.Peek(offset);
        }
    }

    public void Skip(int bytes)
    {
        lock (_spool)
        {
            _spool.Skip(bytes);
        }

        Consumed?.Invoke(bytes);
    }

    /// <summary>Consumes a message that has arrived, once there is memory for it.</summary>
    /// <exception cref="RpcException">There is none, or the disk has failed.</exception>
    public async ValueTask<byte[]> TakeAsync(int bytes, CancellationToken cancellationToken)
    {
        await call.ReserveRequestAsync(bytes, _aborted.CanBeCanceled ? _aborted : cancellationToken).ConfigureAwait(false);
        byte[] message = GC.AllocateUninitializedArray<byte>(bytes);
        try
        {
            lock (_spool)
            {
                _spool.Read(message);
            }
        }
        catch (IOException exception)
        {
            throw Errors.NotYet($"the request was not run: {exception.Message}");
        }

        Consumed?.Invoke(bytes);
        return message;
    }

    public void Dispose() => _spool.Dispose();

    private async Task PullAsync(PipeReader source, CancellationToken cancellationToken)
    {
        ReadResult read = await source.ReadAsync(cancellationToken).ConfigureAwait(false);
        foreach (ReadOnlyMemory<byte> part in read.Buffer)
        {
            Receive(part.Span, isLast: false);
        }

        Receive(default, read.IsCompleted);
        source.AdvanceTo(read.Buffer.End);
    }
}
