using System.Net;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Hosting;
using Veche.Proxy.Http;

namespace Veche.Proxy.Members;

/// <summary>A member of the cluster and the few connections to it, which all clients share.</summary>
internal sealed class MemberLink : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly SocketsHttpHandler _handler;
    private readonly GrpcChannel _channel;

    public MemberLink(MemberAddress address, GrpcProxyOptions options, MemberTls tls, TimeProvider time)
    {
        Address = address;
        _handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            ActivityHeadersPropagator = null,
            ConnectTimeout = new MemberClock(time).InRealTime(ConnectTimeout),
            ConnectCallback = (context, cancellationToken) => tls.ConnectAsync(address, context, cancellationToken),
            EnableMultipleHttp2Connections = true,
            InitialHttp2StreamWindowSize = Calls.RelayMemory.WindowBytes,
            KeepAlivePingDelay = ProxyWeb.Usable(options.DialKeepAliveTime),
            KeepAlivePingTimeout = ProxyWeb.Usable(options.DialKeepAliveTimeout),
            KeepAlivePingPolicy = options.DialKeepAliveWithoutCalls ? HttpKeepAlivePingPolicy.Always : HttpKeepAlivePingPolicy.WithActiveRequests,
            RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
            ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
            UseCookies = false,
            UseProxy = false,
        };
        Http = new HttpMessageInvoker(_handler, disposeHandler: false);
        _channel = GrpcChannel.ForAddress(
            address.Url, new GrpcChannelOptions { HttpHandler = _handler, MaxReceiveMessageSize = options.MaxReceiveBytes, MaxSendMessageSize = null });
        Invoker = _channel.CreateCallInvoker();
    }

    public MemberAddress Address { get; }

    /// <summary>It did not answer last time; said once in the log.</summary>
    public bool HasFailed { get; set; }

    /// <summary>For what is passed on as it came.</summary>
    public HttpMessageInvoker Http { get; }

    /// <summary>For the proxy's own calls.</summary>
    public CallInvoker Invoker { get; }

    public void Dispose()
    {
        _channel.Dispose();
        Http.Dispose();
        _handler.Dispose();
    }
}
