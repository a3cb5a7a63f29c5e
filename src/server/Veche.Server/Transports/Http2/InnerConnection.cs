using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Veche.Server.Http2;

/// <summary>Kestrel's end of the <see cref="FallbackConnection"/>. It has the addresses and features of the client's connection.</summary>
internal sealed class InnerConnection : ConnectionContext, IConnectionHeartbeatFeature, IConnectionLifetimeNotificationFeature, IMemoryPoolFeature, IDisposable
{
    private readonly CancellationTokenSource _closed = new();
    private readonly Action _aborted;

    /// <param name="outer">The client's connection.</param>
    /// <param name="requests">What Kestrel gets.</param>
    /// <param name="responses">Where Kestrel writes.</param>
    /// <param name="aborted">Called when Kestrel aborts the connection.</param>
    public InnerConnection(ConnectionContext outer, PipeReader requests, PipeWriter responses, Action aborted)
    {
        _aborted = aborted;
        Transport = new Ends(requests, responses);
        ConnectionId = outer.ConnectionId;
        LocalEndPoint = outer.LocalEndPoint;
        RemoteEndPoint = outer.RemoteEndPoint;
        Items = outer.Items;
        Features = new FeatureCollection(outer.Features);

        // Timeouts and graceful shutdown are the front's.
        Features.Set<IConnectionHeartbeatFeature>(this);
        Features.Set<IConnectionLifetimeNotificationFeature>(this);
        Features.Set<IMemoryPoolFeature>(this);
    }

    public override IDuplexPipe Transport { get; set; }

    public override string ConnectionId { get; set; }

    public override IFeatureCollection Features { get; }

    public override IDictionary<object, object?> Items { get; set; }

    public override CancellationToken ConnectionClosed
    {
        get => _closed.Token;
        set => throw new NotSupportedException("It ends with the client's connection.");
    }

    /// <summary>The pool of the sockets would keep all the blocks of a burst of large requests, after they are parsed and no call is charged for them.</summary>
    MemoryPool<byte> IMemoryPoolFeature.MemoryPool => MemoryPool<byte>.Shared;

    CancellationToken IConnectionLifetimeNotificationFeature.ConnectionClosedRequested { get; set; }

    public override void Abort(ConnectionAbortedException abortReason) => _aborted();

    /// <summary>The client is gone.</summary>
    public void End() => _closed.Cancel();

    public void Dispose() => _closed.Dispose();

    void IConnectionHeartbeatFeature.OnHeartbeat(Action<object> action, object state)
    {
        // Time does not pass here.
    }

    void IConnectionLifetimeNotificationFeature.RequestClose()
    {
        // Asked of the client's connection.
    }

    private sealed class Ends(PipeReader input, PipeWriter output) : IDuplexPipe
    {
        public PipeReader Input => input;

        public PipeWriter Output => output;
    }
}
