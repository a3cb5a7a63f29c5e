using Grpc.Core;
using Veche.Server.Auth;

namespace Veche.Server.Locks;

/// <summary>The cleanup after a call, in its caller's name. It may outlive the call, so it keeps nothing of the context that Kestrel reuses.</summary>
internal sealed class DetachedCallContext : ServerCallContext
{
    public DetachedCallContext(ServerCallContext call, CancellationToken cancellationToken)
    {
        (MethodCore, CancellationTokenCore) = (call.Method, cancellationToken);
        this.SetCaller(call.Caller());
    }

    protected override string MethodCore { get; }

    protected override string HostCore => string.Empty;

    protected override string PeerCore => string.Empty;

    protected override DateTime DeadlineCore => DateTime.MaxValue;

    protected override Metadata RequestHeadersCore => Metadata.Empty;

    protected override CancellationToken CancellationTokenCore { get; }

    protected override Metadata ResponseTrailersCore { get; } = [];

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override AuthContext AuthContextCore { get; } = new(null, []);

    protected override IDictionary<object, object> UserStateCore { get; } = new Dictionary<object, object>();

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => throw new NotSupportedException();

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) => throw new NotSupportedException();
}
