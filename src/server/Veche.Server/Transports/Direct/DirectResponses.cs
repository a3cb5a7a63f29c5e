using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Veche.Server.Http2;

namespace Veche.Server.Direct;

/// <summary>
/// Writes the messages of a streaming call straight into the frames of its connection. All else stays with gRPC: the requests, the deadline, the headers and
/// the status. One put may cause thousands of such messages.
/// </summary>
internal sealed class DirectResponses(ServerCallContext call, ClientStreams streams, ClientStream stream) : IServerStreamWriter<object>
{
    private bool _hasBegun;

    public WriteOptions? WriteOptions { get; set; }

    /// <summary>The writer for a call; null when its connection is Kestrel's alone, or its stream has ended.</summary>
    public static DirectResponses? For(ServerCallContext call) =>
        call.GetHttpContext().Features is var features
        && features[typeof(FallbackConnection)] is FallbackConnection fallback
        && features[typeof(IHttp2StreamIdFeature)] is IHttp2StreamIdFeature inner
        && fallback.Find(inner.StreamId) is { } stream
            ? new DirectResponses(call, fallback.Client, stream)
            : null;

    /// <summary>For a message that is made piece by piece, after the first. Null while the stream's data still comes from Kestrel.</summary>
    public DirectBody? OpenBody() => stream.IsRelayed ? null : new DirectBody(streams, stream, hasBegun: true);

    public Task WriteAsync(object message) => WriteAsync(message, call.CancellationToken);

    public Task WriteAsync(object message, CancellationToken cancellationToken)
    {
        if (!_hasBegun)
        {
            return BeginAsync(message, cancellationToken);
        }

        bool mayGoOn = DirectAnswer.SendOne(streams, stream, (IMessage)message);
        if (WriteOptions?.Flags.HasFlag(WriteFlags.BufferHint) == true)
        {
            return Task.CompletedTask;
        }

        if (!mayGoOn || cancellationToken.IsCancellationRequested)
        {
            return streams.DrainAsync(stream, cancellationToken);
        }

        streams.Flush();
        return Task.CompletedTask;
    }

    /// <summary>Kestrel's headers take the longer way, and the first message must not overtake them.</summary>
    private async Task BeginAsync(object message, CancellationToken cancellationToken)
    {
        Task headers = streams.TakeOverData(stream);
        await call.WriteResponseHeadersAsync(Metadata.Empty).ConfigureAwait(false);
        await headers.WaitAsync(cancellationToken).ConfigureAwait(false);
        _hasBegun = true;
        stream.Memory.Flush = token => streams.DrainAsync(stream, token);
        await WriteAsync(message, cancellationToken).ConfigureAwait(false);
    }
}
