using Google.Protobuf;
using Grpc.Core;

namespace Veche.Server.Limits;

/// <summary>Runs a read of the store within the limits of its connection.</summary>
internal static class PacedReads
{
    /// <summary>With this many reads waiting, the next joins them without first trying whether its response is small.</summary>
    private const int LongQueue = 32;

    /// <summary>Reserved for a response that has not been tried.</summary>
    private const int UntriedBytes = 256 << 10;

    /// <summary>Whether a read may run at once, although its response may have to be dropped.</summary>
    public static bool MayTry(CallMemory call) => call.Connection.Responses.Waiters < LongQueue;

    /// <summary>
    /// The size of a response is known only when it is made. If there is no memory for it, the response is dropped, and made again when there is.
    /// </summary>
    /// <param name="call">The call that reads.</param>
    /// <param name="read">Returns null for a response that is too large to be made at once.</param>
    /// <param name="cancellationToken">Ends the waits.</param>
    public static async ValueTask<T?> RunAsync<T>(CallMemory call, Func<T?> read, CancellationToken cancellationToken)
        where T : class, IMessage
    {
        (T? response, int bytes) = await call.Connection.Scans.RunAsync(() => TryRead(call, read), cancellationToken).ConfigureAwait(false);
        return bytes == 0 ? response : await RunAgainAsync(call, bytes, read, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the memory that a dropped response took, and makes it again.</summary>
    public static async ValueTask<T?> RunAgainAsync<T>(CallMemory call, int bytes, Func<T?> read, CancellationToken cancellationToken)
        where T : class, IMessage
    {
        await call.ReserveResponseAsync(bytes, cancellationToken).ConfigureAwait(false);
        T? response = await call.Connection.Scans.RunAsync(read, cancellationToken).ConfigureAwait(false);
        call.SetResponseBytes(SizeOf(call, response));
        return response;
    }

    /// <summary>Makes a response that cannot be sent as it is read.</summary>
    /// <param name="context">The call.</param>
    /// <param name="read">Returns null for a response that takes more than so many bytes of memory.</param>
    public static async ValueTask<T> RunWholeAsync<T>(ServerCallContext context, Func<long, T?> read)
        where T : class, IMessage
    {
        if (CallMemory.Of(context) is not { } call)
        {
            return read(long.MaxValue)!;
        }

        return await RunAsync(call, () => read(call.Connection.Budget.MaxParallelResponseBytes), context.CancellationToken).ConfigureAwait(false)
            ?? await RunLargeAsync(call, () => read(long.MaxValue)!, context.CancellationToken).ConfigureAwait(false);
    }

    /// <summary>Makes a response that has more than <see cref="MemoryBudget.MaxParallelResponseBytes"/>.</summary>
    public static async ValueTask<T> RunLargeAsync<T>(CallMemory call, Func<T> read, CancellationToken cancellationToken)
        where T : class, IMessage
    {
        await call.ReserveResponseAsync(0, cancellationToken).ConfigureAwait(false);
        T response = await call.MakeAsync(bytes: null, read, cancellationToken).ConfigureAwait(false);
        call.SetResponseBytes(Math.Max(1, SizeOf(call, response)));
        return response;
    }

    /// <summary>Whether a response that has been made may be sent.</summary>
    public static bool TryKeep(CallMemory call, IMessage? response)
    {
        int bytes = SizeOf(call, response);
        return bytes <= MemoryBudget.SmallMessageBytes || call.TryReserveResponse(bytes);
    }

    /// <exception cref="RpcException">Sending the response would cost the connection.</exception>
    private static int SizeOf(CallMemory call, IMessage? response)
    {
        int bytes = response?.CalculateSize() ?? 0;
        long maxBytes = call.Connection.Budget.MaxWholeResponseBytes;
        return bytes <= maxBytes ? bytes : throw new RpcException(new Status(
            StatusCode.ResourceExhausted,
            $"veche: a response of this kind may have {maxBytes} bytes, and this one has {bytes}: set a limit, or raise --veche-client-memory-bytes"));
    }

    /// <summary>The response, or the bytes that must be reserved for it.</summary>
    private static (T? Response, int Bytes) TryRead<T>(CallMemory call, Func<T?> read)
        where T : class, IMessage
    {
        if (!MayTry(call))
        {
            return (null, UntriedBytes);
        }

        T? response = read();
        return TryKeep(call, response) ? (response, 0) : (null, response!.CalculateSize());
    }
}
