using System.Buffers;
using System.Net.WebSockets;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Veche.Hosting;
using Veche.Server.Limits;
using Veche.Server.Services;

namespace Veche.Server.Gateway;

/// <summary>The methods of the services as handlers of HTTP requests, behind the same guards as over gRPC.</summary>
internal sealed class GatewayMethods(CallGuards guards, int maxBodyBytes) : GuardedBinder(guards)
{
    /// <summary>Who posts one request to watch goes on listening: the end of the body is not the end of the watch.</summary>
    private const string WatchMethod = "/etcdserverpb.Watch/Watch";

    private readonly Dictionary<string, Func<GatewayWire, Task>> _calls = new(StringComparer.Ordinal);

    /// <summary>What answers a POST to a method; null when it is not served.</summary>
    public RequestDelegate? Find(string fullName) => _calls.TryGetValue(fullName, out Func<GatewayWire, Task>? call) ? http => PostAsync(http, call) : null;

    /// <summary>What answers a GET of a method: as in etcd that may only be a WebSocket, over which the call then runs.</summary>
    public RequestDelegate FindSocket(string fullName) => http =>
    {
        if (http.WebSockets.IsWebSocketRequest)
        {
            return SocketWire.RunAsync(http, maxBodyBytes, _calls[fullName]);
        }

        http.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
        http.Response.Headers.Allow = HttpMethods.Post;
        return Task.CompletedTask;
    };

    protected override void Add(Method<object, object> method, UnaryServerMethod<object, object> guarded)
    {
        _calls[method.FullName] = wire => RunAsync(wire, isStream: false, async () =>
        {
            object request = await OnlyRequestAsync(wire, DescriptorOf(method)).ConfigureAwait(false);
            var context = new GatewayCallContext(wire.Http, method.FullName, wire.Aborted) { Wire = wire };
            object response;
            try
            {
                response = await guarded(request, context).ConfigureAwait(false);
            }
            finally
            {
                context.WriteTrailers();
            }

            if (LargeAnswer.SentBytes(context) == 0)
            {
                wire.Write((IMessage)response, asResult: false);
            }
        });
    }

    protected override void Add(Method<object, object> method, ServerStreamingServerMethod<object, object> guarded)
    {
        _calls[method.FullName] = wire => RunAsync(wire, isStream: true, async () =>
        {
            object request = await OnlyRequestAsync(wire, DescriptorOf(method)).ConfigureAwait(false);
            var context = new GatewayCallContext(wire.Http, method.FullName, wire.Aborted);
            await guarded(request, new Responses(wire, context), context).ConfigureAwait(false);
        });
    }

    protected override void Add(Method<object, object> method, DuplexStreamingServerMethod<object, object> guarded)
    {
        _calls[method.FullName] = wire => RunAsync(wire, isStream: true, () =>
        {
            var context = new GatewayCallContext(wire.Http, method.FullName, wire.Aborted);
            return guarded(new Requests(wire.Requests, DescriptorOf(method), staysOpen: method.FullName == WatchMethod), new Responses(wire, context), context);
        });
    }

    private Task PostAsync(HttpContext http, Func<GatewayWire, Task> call)
    {
        http.Response.ContentType = "application/json";
        http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        return call(new HttpWire(http, maxBodyBytes));
    }

    private static async Task RunAsync(GatewayWire wire, bool isStream, Func<Task> call)
    {
        bool IsGone(Exception exception) => exception is OperationCanceledException or IOException or WebSocketException && wire.Aborted.IsCancellationRequested;
        try
        {
            try
            {
                await call().ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is not OutOfMemoryException && !IsGone(exception))
            {
                wire.WriteError((exception as RpcException)?.Status ?? new Status(StatusCode.Unknown, exception.Message), isStream && wire.Requests.HasRead);
            }

            await wire.EndAsync().ConfigureAwait(false);
        }
        catch (Exception exception) when (IsGone(exception))
        {
            // The client has not waited for the rest.
        }
        finally
        {
            wire.Dispose();
        }
    }

    private static async Task<object> OnlyRequestAsync(GatewayWire wire, MessageDescriptor descriptor) =>
        await wire.Requests.NextAsync(descriptor, wire.Aborted).ConfigureAwait(false) ?? descriptor.Parser.ParseFrom(ByteString.Empty);

    /// <summary>What an empty request says of its kind. Not asked at the start: descriptors take megabytes, and only JSON needs them.</summary>
    private static MessageDescriptor DescriptorOf(Method<object, object> method) =>
        ((IMessage)method.RequestMarshaller.ContextualDeserializer(new NoPayload())).Descriptor;

    /// <summary>The bytes of an empty message: none.</summary>
    private sealed class NoPayload : DeserializationContext
    {
        public override int PayloadLength => 0;

        public override byte[] PayloadAsNewBuffer() => [];

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => ReadOnlySequence<byte>.Empty;
    }

    private sealed class Requests(JsonMessages messages, MessageDescriptor descriptor, bool staysOpen) : IAsyncStreamReader<object>
    {
        public object Current { get; private set; } = null!;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (await messages.NextAsync(descriptor, cancellationToken).ConfigureAwait(false) is { } next)
            {
                Current = next;
                return true;
            }

            if (staysOpen)
            {
                await Pause.ForAsync(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
            }

            return false;
        }
    }

    private sealed class Responses(GatewayWire wire, GatewayCallContext context) : IServerStreamWriter<object>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(object message) => WriteAsync(message, wire.Aborted);

        public Task WriteAsync(object message, CancellationToken cancellationToken)
        {
            if (!wire.Http.Response.HasStarted)
            {
                context.WriteTrailers();
            }

            wire.Write((IMessage)message, asResult: true);
            return WriteOptions?.Flags.HasFlag(WriteFlags.BufferHint) == true ? Task.CompletedTask : CallMemory.Of(context)!.SendAsync(cancellationToken);
        }
    }
}
