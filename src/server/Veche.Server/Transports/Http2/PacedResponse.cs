using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace Veche.Server.Http2;

/// <summary>
/// Kestrel's writer for a call on the <see cref="FallbackConnection"/>. Kestrel does not know the client's windows there, so a flush also waits until the
/// front has sent what it has queued for the stream.
/// </summary>
internal sealed class PacedResponse(PipeWriter kestrel, HttpContext call, ClientStreams streams, ClientStream stream) : PipeWriter
{
    public override Memory<byte> GetMemory(int sizeHint = 0) => kestrel.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => kestrel.GetSpan(sizeHint);

    public override void Advance(int bytes) => kestrel.Advance(bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        PaceAsync(kestrel.FlushAsync(cancellationToken), cancellationToken);

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default) =>
        PaceAsync(kestrel.WriteAsync(source, cancellationToken), cancellationToken);

    public override void CancelPendingFlush() => kestrel.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => kestrel.Complete(exception);

    private async ValueTask<FlushResult> PaceAsync(ValueTask<FlushResult> flush, CancellationToken cancellationToken)
    {
        FlushResult result = await flush.ConfigureAwait(false);
        try
        {
            await streams.Drained(stream).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // As Kestrel does for a cancelled flush. Otherwise a part of the response would end like a whole one.
            call.Abort();
            throw;
        }

        return new FlushResult(result.IsCanceled, result.IsCompleted || stream.IsClosed);
    }
}
