using Google.Protobuf;

namespace Veche.Proxy.Calls;

/// <summary>How the messages of one method are changed on their way.</summary>
/// <param name="Request">A client's message, for the member.</param>
/// <param name="Response">A member's message, for the client.</param>
internal sealed record Translation(Func<byte[], byte[]> Request, Func<byte[], byte[]> Response)
{
    public static Translation Of<TRequest, TResponse>(
        MessageParser<TRequest> requests, MessageParser<TResponse> responses, Action<TRequest> request, Action<TResponse> response)
        where TRequest : IMessage<TRequest>
        where TResponse : IMessage<TResponse> => new(frame => Change(requests, frame, request), frame => Change(responses, frame, response));

    private static byte[] Change<T>(MessageParser<T> parser, byte[] frame, Action<T> change)
        where T : IMessage<T>
    {
        T message = Frames.Parse(parser, frame);
        change(message);
        return Frames.Of(message);
    }
}
