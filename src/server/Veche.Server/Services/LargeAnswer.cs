using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Veche.Api;
using Veche.Server.Accounts;
using Veche.Server.Direct;
using Veche.Server.Gateway;
using Veche.Server.Limits;
using Veche.Store;
using Veche.Store.Mvcc;
using Veche.Store.Watching;

namespace Veche.Server.Services;

/// <summary>
/// Sends the one message of a unary call as it is made, no faster than the client takes it, so that its length costs no memory. gRPC's own way is to make
/// all of it first; so the bytes go out here, and what the call then returns goes nowhere. The status and the trailers are gRPC's as always.
/// Each step reserves its memory, reads a part, spools it, and frees the memory before it waits for the client.
/// </summary>
internal static class LargeAnswer
{
    private const int MinWindowBytes = 256 << 10;
    private const int PrefixBytes = 5;
    private static readonly object SentKey = new();

    /// <summary>What this has sent as the answer to a call, in bytes; 0 when it was not asked to.</summary>
    public static long SentBytes(ServerCallContext context) => context.Noted(SentKey) as long? ?? 0;

    /// <param name="member">The member that answers.</param>
    /// <param name="open">Opens the message.</param>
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
            using IAnswerMessage message = open();
            complete(message.Header);
            long length = await call.MakeAsync(StepBytesOf(message, call), () => Measure(message, call), ended.Token).ConfigureAwait(false);
            if (context is GatewayCallContext { Wire: { } wire } && message is LateAnswer late)
            {
                await call.MakeAsync(StepBytesOf(message, call), () => WriteJson(late, wire), ended.Token).ConfigureAwait(false);
            }
            else
            {
                await WriteAsync(member, message, length, context, ended).ConfigureAwait(false);
            }

            EndBody(context, length);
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
        member.Complete(message.Header);
        long length = message.Measure();
        StreamAccount.Of(context)?.Sent(message, length);
        await WriteAsync(member, message, length, context, ended).ConfigureAwait(false);
    }

    /// <summary>The memory of one step; null for that of a large whole response.</summary>
    private static long? StepBytesOf(IAnswerMessage message, CallMemory call) => message switch
    {
        RangeMessage range => MinWindowBytes + range.MaxKeyValueBytes,
        RevisionMessage revision => 2L * revision.MaxPieceBytes,
        TransactionMessage { MakesWholeRanges: true } => null,
        LateAnswer => RangePages.MaxPageBytes + call.Connection.Budget.MaxRequestBytes,
        _ => MinWindowBytes + call.Connection.Budget.MaxRequestBytes,
    };

    /// <summary>A range keeps what it reads while it is measured. When memory is short it keeps little, and reads the rest twice.</summary>
    private static long Measure(IAnswerMessage message, CallMemory call)
    {
        if (message is RangeMessage range)
        {
            TakeWindow(range, call);
        }

        return message.Measure();
    }

    private static void TakeWindow(RangeMessage range, CallMemory call)
    {
        range.MaxBeginningBytes = (int)Math.Clamp(call.Connection.SpareBytes, MinWindowBytes, Math.Max(MinWindowBytes, range.MaxBeginningBytes));
        call.SetResponseBytes(range.MaxBeginningBytes + range.MaxKeyValueBytes);
    }

    private static bool WriteJson(LateAnswer late, GatewayWire wire)
    {
        wire.Write(late.Outline, asResult: false, late);
        return true;
    }

    private static async Task WriteAsync(MemberContext member, IAnswerMessage message, long length, ServerCallContext context, CancellationTokenSource ended)
    {
        if (length > int.MaxValue)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, $"grpc: trying to send message larger than max ({length} vs. {int.MaxValue})"));
        }

        CallMemory call = CallMemory.Of(context)!;
        PipeWriter body = (context as DirectCall)?.Answering ?? DirectResponses.For(context)?.OpenBody() ?? context.GetHttpContext().Response.BodyWriter;
        bool WriteNext()
        {
            if (message is not RangeMessage range)
            {
                return message.WriteNext(body, DirectBody.PieceBytes);
            }

            TakeWindow(range, call);
            return range.WriteWindow(body, DirectBody.PieceBytes);
        }

        WritePrefix(body, (uint)length);
        bool more = message is not RangeMessage first || first.WriteWindow(body, DirectBody.PieceBytes);
        while (true)
        {
            call.EndWork(keepsRequest: true);
            if (!more && context is DirectCall && body is DirectBody && message is not RevisionMessage)
            {
                // The rest is spooled, and leaves with the trailers.
                await body.CompleteAsync().ConfigureAwait(false);
                return;
            }

            await StallTimeout.WaitAsync(FlushAsync(body, ended.Token), member, ended, call).ConfigureAwait(false);
            if (!more)
            {
                return;
            }

            more = await call.MakeAsync(StepBytesOf(message, call), WriteNext, ended.Token).ConfigureAwait(false);
        }
    }

    private static async Task FlushAsync(PipeWriter body, CancellationToken cancellationToken)
    {
        if ((await body.FlushAsync(cancellationToken).ConfigureAwait(false)).IsCompleted)
        {
            throw new OperationCanceledException("the client disconnected");
        }
    }

    private static void EndBody(ServerCallContext context, long length)
    {
        if (context is not (DirectCall or GatewayCallContext))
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
