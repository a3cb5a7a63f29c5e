using Google.Protobuf;
using Grpc.Core;
using Veche.Hosting.Threads;
using Veche.Server.Services;

namespace Veche.Server.Direct;

/// <summary>A method that is called directly.</summary>
internal abstract class DirectMethod(string path)
{
    /// <summary>What a client hears of an exception that is no refusal.</summary>
    protected static readonly RpcException Failed = new(new Status(StatusCode.Unknown, "Exception was thrown by handler."));

    public string Path => path;

    /// <summary>Has a unary call answered, once <see cref="DirectCall.TryBegin"/> has counted it.</summary>
    /// <param name="message">The request.</param>
    /// <param name="owner">The call's own buffer, if the message is in it: large values are then not copied. Otherwise empty.</param>
    /// <param name="call">The call.</param>
    public virtual void Answer(ReadOnlySpan<byte> message, ReadOnlyMemory<byte> owner, DirectCall call) => throw new NotSupportedException();
}

/// <param name="path">Its name.</param>
/// <param name="method">The method, behind its guards.</param>
/// <param name="parse">Reads a request.</param>
/// <param name="isShort">Whether a request is so soon looked after that others on its connection may wait for it.</param>
internal sealed class DirectMethod<TRequest, TResponse>(
    string path, UnaryServerMethod<TRequest, TResponse> method, Func<ReadOnlySpan<byte>, ReadOnlyMemory<byte>, TRequest> parse, Func<TRequest, bool> isShort)
    : DirectMethod(path)
    where TRequest : class, IMessage<TRequest>
    where TResponse : class, IMessage<TResponse>
{
    public override void Answer(ReadOnlySpan<byte> message, ReadOnlyMemory<byte> owner, DirectCall call)
    {
        TRequest request;
        try
        {
            request = parse(message, owner);
        }
        catch (InvalidProtocolBufferException exception)
        {
            call.End(ServiceMethods.Unreadable(exception));
            return;
        }

        if (!isShort(request) || call.HasToWait)
        {
            RunNext.Queue(static work => _ = FinishAsync(work.This.Begin(work.Request, work.Call), work.Call), (This: this, Request: request, Call: call));
            return;
        }

        Task<TResponse> answer = Begin(request, call);
        if (answer.IsCompletedSuccessfully)
        {
            // Who reads from the connection has it sent, together with what else it finds there.
            call.Answer(answer.Result);
        }
        else
        {
            _ = FinishAsync(answer, call);
        }
    }

    private Task<TResponse> Begin(TRequest request, DirectCall call) => method(request, call);

    private static async Task FinishAsync(Task<TResponse> answer, DirectCall call)
    {
        try
        {
            call.Answer(await answer.ConfigureAwait(false));
        }
        catch (RpcException refusal)
        {
            call.End(refusal);
        }
#pragma warning disable CA1031 // The client is told what gRPC tells it of any other exception.
        catch (Exception)
#pragma warning restore CA1031
        {
            call.End(Failed);
        }

        call.Flush();
    }
}
