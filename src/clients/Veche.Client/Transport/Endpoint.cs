using Grpc.Core;
using Grpc.Net.Client;
using Polly;
using Polly.CircuitBreaker;
using Veche.Client.Network;
using Veche.Client.Telemetry;

namespace Veche.Client.Transport;

/// <summary>One member: its channel, and whether it is left alone for a while because it fails.</summary>
internal sealed class Endpoint : IDisposable
{
    private readonly GrpcChannel _channel;
    private readonly bool _isOwnChannel;
    private readonly CircuitBreakerStateProvider _state = new();
    private readonly VecheClientOptions _options;
    private long _openedAt;

    public Endpoint(string address, VecheClientOptions options, ClientLog log)
    {
        _options = options;
        Address = address;
        Uri = new Uri(address);
        _isOwnChannel = options.CreateChannel is null;
        _channel = options.CreateChannel?.Invoke(address) ?? GrpcChannel.ForAddress(address, new GrpcChannelOptions
        {
            HttpHandler = options.CreateHandler?.Invoke(address) ?? NewHandler(options),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
            MaxSendMessageSize = null,
            InitialReconnectBackoff = options.RetryDelay,
            MaxReconnectBackoff = options.MaxRetryDelay,
        });
        Invoker = _channel.CreateCallInvoker();
        Breaker = new ResiliencePipelineBuilder { TimeProvider = options.TimeProvider }
            .AddCircuitBreaker(new CircuitBreakerStrategyOptions
            {
                // A standby that refuses is healthy, and may be promoted at any moment.
                ShouldHandle = new PredicateBuilder()
                    .Handle<RpcException>(static failure => CallFailure.HasNoAnswer(failure) && !CallFailure.IsNotPrimary(failure.Status.Detail)),
                FailureRatio = options.BreakRatio,
                MinimumThroughput = options.BreakMinimumCalls,
                SamplingDuration = TimeSpan.FromSeconds(10),
                BreakDuration = options.BreakDuration,
                StateProvider = _state,
                OnOpened = _ =>
                {
                    Volatile.Write(ref _openedAt, options.TimeProvider.GetTimestamp());
                    log.LeavesAlone(address, options.BreakDuration);
                    return ValueTask.CompletedTask;
                },
                OnClosed = _ =>
                {
                    log.AnswersAgain(address);
                    return ValueTask.CompletedTask;
                },
            })
            .Build();
    }

    public string Address { get; }

    public Uri Uri { get; }

    public CallInvoker Invoker { get; }

    public ResiliencePipeline Breaker { get; }

    /// <summary>Polly reports an open circuit until the next call, which a skipped member would never get. So the time decides too.</summary>
    public bool IsBroken =>
        _state.CircuitState == CircuitState.Open && _options.TimeProvider.GetElapsedTime(Volatile.Read(ref _openedAt)) < _options.BreakDuration;

    public void Dispose()
    {
        if (_isOwnChannel)
        {
            _channel.Dispose();
        }
    }

    internal static SocketsHttpHandler NewHandler(VecheClientOptions options)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = options.ConnectTimeout,
            AllowAutoRedirect = false,
            ConnectCallback = TcpDialer.ConnectHttpAsync,
            Proxy = new ClusterProxy(HttpClient.DefaultProxy),

            // Each watch and each held lock takes a stream. Keep-alives must not queue behind them at the server's limit of streams.
            EnableMultipleHttp2Connections = true,

            // A watch may be silent for hours: this is how it learns that the other side is gone. Without a call under way nobody needs to know, and etcd
            // closes connections that ask.
            KeepAlivePingDelay = TimeSpan.FromSeconds(5),
            KeepAlivePingTimeout = options.PingTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        };
        handler.SslOptions = OfflineTls.From(options.Tls ?? handler.SslOptions);
        return handler;
    }
}
