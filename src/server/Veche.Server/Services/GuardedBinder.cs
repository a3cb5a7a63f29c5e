using Grpc.Core;

namespace Veche.Server.Services;

/// <summary>
/// Takes the methods of a service, and hands each on behind its guards, with objects for messages. A native build makes the types that a generic virtual method
/// needs while it runs, and keeps them. With the messages' own types, gRPC and the gateway would take thousands of types, and megabytes.
/// </summary>
internal abstract class GuardedBinder(CallGuards guards) : ServiceBinderBase
{
    public sealed override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
        Add(Untyped(method), guards.Before<object, object>((object request, ServerCallContext call) =>
            ResultAsync(handler!((TRequest)request, call), static done => ((Task<TResponse>)done).Result)));

    public sealed override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
        Add(Untyped(method), guards.Before((request, responses, call) => handler!((TRequest)request, responses, call)));

    public sealed override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        Add(Untyped(method), guards.BeforeDuplex((requests, responses, call) => handler!(new Requests<TRequest>(requests), responses, call)));

    protected abstract void Add(Method<object, object> method, UnaryServerMethod<object, object> guarded);

    protected abstract void Add(Method<object, object> method, ServerStreamingServerMethod<object, object> guarded);

    protected abstract void Add(Method<object, object> method, DuplexStreamingServerMethod<object, object> guarded);

    private static Method<object, object> Untyped<TRequest, TResponse>(Method<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class =>
        new(method.Type, method.ServiceName, method.Name, Untyped(method.RequestMarshaller), Untyped(method.ResponseMarshaller));

    private static Marshaller<object> Untyped<T>(Marshaller<T> marshaller)
        where T : class =>
        new((message, into) => marshaller.ContextualSerializer((T)message, into), marshaller.ContextualDeserializer);

    private static async Task<object> ResultAsync(Task answer, Func<Task, object> resultOf)
    {
        await answer.ConfigureAwait(false);
        return resultOf(answer);
    }

    internal sealed class Requests<T>(IAsyncStreamReader<object> requests) : IAsyncStreamReader<T>
    {
        public T Current => (T)requests.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => requests.MoveNext(cancellationToken);
    }
}
