using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Veche.Api;
using Veche.Server.Accounts;
using Veche.Server.Direct;
using Veche.Server.Limits;
using Veche.Store;

namespace Veche.Server.Services;

/// <summary>
/// Sends the one message of a unary call as it is made, no faster than the client takes it, so that its length costs no memory. gRPC's own way is to make
/// all of it first; so the bytes go out here, and what the call then returns goes nowhere. The status and the trailers are gRPC's as always.
/// </summary>
internal static class LargeAnswer
{
    /// <summary>With the heads of its frames it stays below 64 KiB: the most that Linux sends as one packet, and a size of the pool's buffers.</summary>
    private const int PieceBytes = 63 << 10;

    private const int MinBufferBytes = 256 << 10;
    private const int MaxBufferBytes = 4 << 20;
    private const int PrefixBytes = 5;
    private static readonly object SentKey = new();

    /// <summary>What this has sent as the answer to a call, in bytes; 0 when it was not asked to.</summary>
    public static long SentBytes(ServerCallContext context) => context.Noted(SentKey) as long? ?? 0;

    /// <param name="member">The member that answers.</param>
    /// <param name="open">Opens the message, once the client has read enough of its other responses.</param>
    /// <param name="complete">Completes the message's header.</param>
    /// <param name="context">The call.</param>
    /// <exception cref="RpcException">The message is longer than a message can be, the client does not read it, or the member stops.</exception>
    /// <exception cref="OperationCanceledException">The client is gone.</exception>
    public static async Task SendAsync(MemberContext member, Func<IAnswerMessage> open, Action<ResponseHeader> complete, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        try
        {
            CallMemory call = CallMemory.Of(context) ?? throw new InvalidOperationException("A large answer needs a client connection.");
            Task WaitAsync(Task write) => StallTimeout.WaitAsync(write, member.Options.ResponseStallTimeout, member.Clock.Time, ended, call);
            for (long neededBytes = MinBufferBytes, trailers = context.ResponseTrailers.Count; neededBytes > 0;)
            {
                // Its values may turn out larger than there is memory for. Then it waits for that much, and begins again.
                await call.ReserveResponseAsync(neededBytes, ended.Token).ConfigureAwait(false);
                while (context.ResponseTrailers.Count > trailers)
                {
                    context.ResponseTrailers.RemoveAt((int)trailers);
                }

                using IAnswerMessage message = open();
                complete(message.Header);
                (long length, neededBytes) = await ScanAsync(message, () => Measure(message, call, neededBytes), context, ended.Token).ConfigureAwait(false);
                if (neededBytes == 0)
                {
                    await WriteAsync(message, length, context, WaitAsync, ended.Token).ConfigureAwait(false);
                    EndBody(context, length);
                }
            }
        }
        catch (OperationCanceledException)
        {
            member.ThrowIfStopping();
            throw;
        }
    }

    /// <summary>Sends one message of a streaming call, between those that were written and flushed.</summary>
    /// <exception cref="RpcException">The client does not read it.</exception>
    /// <exception cref="OperationCanceledException">The client is gone.</exception>
    public static async Task SendInStreamAsync(MemberContext member, IAnswerMessage message, ServerCallContext context, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task WaitAsync(Task write) => StallTimeout.WaitAsync(write, member.Options.ResponseStallTimeout, member.Clock.Time, ended, CallMemory.Of(context));
        member.Complete(message.Header);
        long length = message.Measure();
        StreamAccount.Of(context)?.Sent(message, length);
        await WriteAsync(message, length, context, WaitAsync, ended.Token).ConfigureAwait(false);
    }

    private static ValueTask<T> ScanAsync<T>(IAnswerMessage message, Func<T> step, ServerCallContext context, CancellationToken cancellationToken) =>
        message is TransactionMessage { MakesWholeRanges: true }
            ? new(CallMemory.Of(context)!.MakeLargeAsync(step, cancellationToken))
            : ScanQueue.RunAsync(context, step, cancellationToken);

    /// <summary>A message keeps what it reads while it is measured. When memory is short it keeps little, and reads the rest twice.</summary>
    /// <returns>Its length, and what it must wait for; 0 when it has its memory.</returns>
    private static (long Length, long NeededBytes) Measure(IAnswerMessage message, CallMemory call, long reservedBytes)
    {
        int bufferBytes = MaxBufferBytes;
        if (message is RangeMessage range && !call.Connection.HasPlentyFor(MaxBufferBytes / 2))
        {
            bufferBytes = MinBufferBytes;
            range.MaxBeginningBytes = MinBufferBytes;
        }

        long length = message.Measure();
        long bytes = Math.Min(length, bufferBytes + ((message as RangeMessage)?.MaxKeyValueBytes ?? 0));
        if (bytes > reservedBytes && reservedBytes == MinBufferBytes && !call.TryReserveResponse(bytes - reservedBytes))
        {
            return (length, bytes);
        }

        call.SetResponseBytes(bytes);
        return (length, 0);
    }

    private static async Task WriteAsync(IAnswerMessage message, long length, ServerCallContext context, Func<Task, Task> wait, CancellationToken cancellationToken)
    {
        if (length > int.MaxValue)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, $"grpc: trying to send message larger than max ({length} vs. {int.MaxValue})"));
        }

        PipeWriter body = (context as DirectCall)?.Answering ?? DirectResponses.For(context)?.OpenBody() ?? context.GetHttpContext().Response.BodyWriter;
        WritePrefix(body, (uint)length);
        bool WriteNext() => message.WriteNext(body, PieceBytes);
        bool more;
        do
        {
            more = message is RangeMessage { NextPieceIsRead: true }
                ? WriteNext()
                : await ScanAsync(message, WriteNext, context, cancellationToken).ConfigureAwait(false);
            if (!more && length <= PieceBytes && message is RangeMessage && body is DirectBody)
            {
                await body.CompleteAsync().ConfigureAwait(false);
                return;
            }

            Task<FlushResult> flush = body.FlushAsync(cancellationToken).AsTask();
            await wait(flush).ConfigureAwait(false);
            if ((await flush.ConfigureAwait(false)).IsCompleted)
            {
                throw new OperationCanceledException("the client disconnected");
            }
        }
        while (more);
    }

    private static void EndBody(ServerCallContext context, long length)
    {
        if (context is not DirectCall)
        {
            IFeatureCollection http = context.GetHttpContext().Features;
            http.Set<IHttpResponseBodyFeature>(new Said(http.GetRequiredFeature<IHttpResponseBodyFeature>()));
        }

        context.UserState[SentKey] = length;
    }

    /// <summary>Not compressed, and the length.</summary>
    private static void WritePrefix(IBufferWriter<byte> body, uint length)
    {
        Span<byte> prefix = body.GetSpan(PrefixBytes);
        prefix[0] = 0;
        BinaryPrimitives.WriteUInt32BigEndian(prefix[1..], length);
        body.Advance(PrefixBytes);
    }

    /// <summary>A body that is complete, and takes no more.</summary>
    private sealed class Said(IHttpResponseBodyFeature body) : IHttpResponseBodyFeature
    {
        public Stream Stream => Stream.Null;

        public PipeWriter Writer { get; } = PipeWriter.Create(Stream.Null);

        public Task CompleteAsync() => body.CompleteAsync();

        public void DisableBuffering() => body.DisableBuffering();

        public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public Task StartAsync(CancellationToken cancellationToken = default) => body.StartAsync(cancellationToken);
    }
}
