using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace Veche.Server.Limits;

/// <summary>Charges a connection for what a handler has written to Kestrel, until the client has taken it.</summary>
internal sealed class MeteredResponseBody(IHttpResponseBodyFeature body, ConnectionMemory connection) : PipeWriter, IHttpResponseBodyFeature, IDisposable
{
    /// <summary>Included in the fixed charge of a call.</summary>
    private const int FreeBytes = 4 << 10;

    private long _unsentBytes;
    private long _chargedBytes;
    private volatile bool _isComplete;

    public Stream Stream => field ??= AsStream(leaveOpen: true);

    public PipeWriter Writer => this;

    public override bool CanGetUnflushedBytes => body.Writer.CanGetUnflushedBytes;

    public override long UnflushedBytes => body.Writer.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) => body.Writer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => body.Writer.GetSpan(sizeHint);

    public override void Advance(int bytes)
    {
        body.Writer.Advance(bytes);
        Charge(bytes);
    }

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        Charge(source.Length);
        return ReleaseAfterAsync(body.Writer.WriteAsync(source, cancellationToken));
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        ReleaseAfterAsync(body.Writer.FlushAsync(cancellationToken));

    public override void CancelPendingFlush() => body.Writer.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => body.Writer.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => body.Writer.CompleteAsync(exception);

    Task IHttpResponseBodyFeature.CompleteAsync()
    {
        _isComplete = true;
        return body.CompleteAsync();
    }

    public void DisableBuffering() => body.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => body.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        body.SendFileAsync(path, offset, count, cancellationToken);

    /// <summary>Returns when the client has taken what the handler left unflushed. Kestrel would end the request before that, and its charge with it.</summary>
    public async Task DrainAsync()
    {
        if (_unsentBytes > FreeBytes && !_isComplete)
        {
            await FlushAsync().ConfigureAwait(false);
        }
    }

    /// <summary>The request has ended.</summary>
    public void Dispose() => Release();

    private void Charge(int bytes)
    {
        _unsentBytes += bytes;
        if (_unsentBytes > FreeBytes)
        {
            connection.Add(0, unreadBytes: _unsentBytes - Interlocked.Exchange(ref _chargedBytes, _unsentBytes));
        }
    }

    private void Release()
    {
        _unsentBytes = 0;
        connection.Add(0, unreadBytes: -Interlocked.Exchange(ref _chargedBytes, 0));
    }

    private async ValueTask<FlushResult> ReleaseAfterAsync(ValueTask<FlushResult> flush)
    {
        FlushResult result = await flush.ConfigureAwait(false);
        Release();
        return result;
    }
}
