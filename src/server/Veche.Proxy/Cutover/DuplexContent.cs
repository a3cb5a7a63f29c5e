using System.Net;

namespace Veche.Proxy.Cutover;

/// <summary>The requests of a client's stream, passed on as they come.</summary>
internal sealed class DuplexContent(Stream requests, CancellationToken ended) : HttpContent
{
    private const int PieceBytes = 4096;

    /// <summary>Kestrel reuses a request's body for another request, so the call must not end while it is being read.</summary>
    public Task Reading { get; private set; } = Task.CompletedTask;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => Reading = CopyAsync(stream);

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    private async Task CopyAsync(Stream member)
    {
        byte[] piece = new byte[PieceBytes];
        while (true)
        {
            await member.FlushAsync(ended).ConfigureAwait(false);
            ended.ThrowIfCancellationRequested();
            int read = await requests.ReadAsync(piece, ended).ConfigureAwait(false);
            if (read == 0)
            {
                return;
            }

            await member.WriteAsync(piece.AsMemory(0, read), ended).ConfigureAwait(false);
        }
    }
}
