using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Veche.Server.Limits;

namespace Veche.Server.Http;

/// <summary>Spools what a handler writes, and gives it to Kestrel as the client reads. Kestrel would keep all of it in memory.</summary>
internal sealed class SpooledResponseBody(IHttpResponseBodyFeature body, PipeWriter transport, ConnectionMemory connection)
    : PipeWriter, IHttpResponseBodyFeature, IDisposable
{
    private readonly Spool _spool = new(connection);
    private volatile bool _isComplete;
    private bool _isGone;

    public Stream Stream => field ??= AsStream(leaveOpen: true);

    public PipeWriter Writer => this;

    /// <summary>The writer behind the spool, for a handler that has spooled its response itself.</summary>
    public PipeWriter Transport => transport;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _spool.Length;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _spool.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _spool.GetSpan(sizeHint);

    public override void Advance(int bytes) => _spool.Advance(bytes);

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_spool.Length == 0)
        {
            return await transport.FlushAsync(cancellationToken).ConfigureAwait(false);
        }

        await _spool.DrainAsync(async (piece, _) =>
            _isGone = _isGone || _isComplete || (await transport.WriteAsync(piece, cancellationToken).ConfigureAwait(false)).IsCompleted)
            .ConfigureAwait(false);
        return new FlushResult(isCanceled: false, _isGone);
    }

    /// <exception cref="OperationCanceledException">The client is gone, or the token says so.</exception>
    public async Task SendAsync(CancellationToken cancellationToken)
    {
        if ((await FlushAsync(cancellationToken).ConfigureAwait(false)).IsCompleted)
        {
            throw new OperationCanceledException("the client disconnected");
        }
    }

    /// <summary>Sends what the handler has left. A small rest goes with the end of the response, in one packet.</summary>
    public async ValueTask FinishAsync()
    {
        if (_spool.Length > ClientMemory.MinSendBytes)
        {
            await FlushAsync().ConfigureAwait(false);
        }
        else if (_spool.Length is > 0 and long bytes && !_isComplete)
        {
            _spool.Read(transport.GetSpan((int)bytes)[..(int)bytes]);
            transport.Advance((int)bytes);
        }

        _spool.Dispose();
    }

    public override void CancelPendingFlush() => transport.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => throw new NotSupportedException("The response ends when its handler returns.");

    /// <summary>gRPC ends a call so at its deadline, from another thread. What is spooled is dropped.</summary>
    Task IHttpResponseBodyFeature.CompleteAsync()
    {
        _isComplete = true;
        return body.CompleteAsync();
    }

    public void DisableBuffering() => body.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => body.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public void Dispose() => _spool.Dispose();
}
