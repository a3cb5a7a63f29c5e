using Google.Protobuf;
using Grpc.Core;
using Veche.Hosting.Threads;
using Veche.Server.Http2;

namespace Veche.Server.Direct;

/// <summary>A streaming method that is called directly. An idle client then takes less than half the memory that it would take in Kestrel.</summary>
internal sealed class DirectStream(string path, MessageParser parser, DuplexStreamingServerMethod<object, object> method) : DirectMethod(path)
{
    /// <summary>Starts the handler.</summary>
    public void Begin(DirectCall call, ClientStreams streams, ClientStream stream)
    {
        if (call.TryBegin())
        {
            RunNext.Queue(requests => _ = RunAsync(requests, call, streams, stream), new DirectRequests(parser, call.Memory));
        }
    }

    private async Task RunAsync(DirectRequests requests, DirectCall call, ClientStreams streams, ClientStream stream)
    {
        try
        {
            await method(requests, new DirectResponses(call, streams, stream), call).ConfigureAwait(false);
            call.End(new RpcException(call.Status));
        }
#pragma warning disable CA1031 // The client is told what gRPC tells it of any other exception.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            call.End(exception as RpcException ?? Failed);
        }

        streams.ResetAfterResponse(stream, Http2Error.NoError);
        call.Flush();
    }
}
