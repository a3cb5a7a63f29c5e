using Grpc.Core;
using Veche.Hosting;
using Veche.Server.Options;

namespace Veche.Server.Limits;

/// <summary>Bounds the commands that this member has proposed and not yet applied, and with them their copies in the log, for the peers and in the store.</summary>
internal sealed class WriteMemory(long maxBytes, ServerOptions options)
{
    /// <summary>A smaller command never waits: the fixed charge of its call covers it.</summary>
    public const int FreeBytes = Replica.Start.QueueLimits.SmallCommandBytes;

    private readonly MemoryQueue _queue = new((taken, bytes, isFirst) => taken + (isFirst ? 0 : bytes) < maxBytes);

    public long Bytes => _queue.Bytes;

    public int Waiters => _queue.Waiters;

    /// <summary>Waits until a command of this size may be proposed. The caller must then <see cref="Release"/> it.</summary>
    /// <exception cref="RpcException">It has waited for as long as a request may take.</exception>
    public Task TakeAsync(long bytes, CancellationToken cancellationToken) =>
        bytes <= FreeBytes || _queue.TryGrow(0, bytes) ? Task.CompletedTask : WaitAsync(bytes, cancellationToken);

    public void Release(long bytes)
    {
        if (bytes > FreeBytes)
        {
            _queue.Resize(bytes, 0);
        }
    }

    /// <summary>A write that was answered before its commit keeps its memory until it is settled.</summary>
    public async Task ReleaseAsync(long bytes, Task settled)
    {
        await settled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Release(bytes);
    }

    private async Task WaitAsync(long bytes, CancellationToken cancellationToken)
    {
        using Deadline limit = options.Clock.Limit(options.RequestTimeoutMs, cancellationToken);
        try
        {
            await _queue.TakeAsync(bytes, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw Errors.TooManyRequests();
        }
    }
}
