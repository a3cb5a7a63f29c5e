using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Veche.Server.Dashboard;
using Veche.Server.Monitoring;

namespace Veche.Server.Http;

/// <summary>gRPC calls that were begun and that ended, by method and outcome, under the names that Go's gRPC servers use.</summary>
/// <param name="make">Makes the metrics.</param>
/// <param name="areTimed">Also how long calls take, by method: <c>--metrics=extensive</c>.</param>
/// <param name="loads">Where the times of writes and reads go.</param>
internal sealed class CallMetrics(MetricRegistry make, bool areTimed, ClientLoads loads)
{
    private const int MaxVersions = 64;
    private const int Codes = (int)StatusCode.Unauthenticated + 1;

    private readonly Counter _started = make.CreateCounter("grpc_server_started_total", "Calls that were begun.", "grpc_type", "grpc_service", "grpc_method");
    private readonly Counter _handled = make.CreateCounter(
        "grpc_server_handled_total", "Calls that ended, whatever with.", "grpc_code", "grpc_method", "grpc_service", "grpc_type");
    private readonly Counter _received = make.CreateCounter(
        "grpc_server_msg_received_total", "Messages of calls that came in.", "grpc_type", "grpc_service", "grpc_method");
    private readonly Counter _sent = make.CreateCounter(
        "grpc_server_msg_sent_total", "Messages of calls that went out.", "grpc_type", "grpc_service", "grpc_method");
    private readonly Counter _receivedBytes = make.CreateCounter(
        "etcd_network_client_grpc_received_bytes_total", "Bytes of messages that came in from clients.");
    private readonly Counter _sentBytes = make.CreateCounter("etcd_network_client_grpc_sent_bytes_total", "Bytes of messages that went out to clients.");
    private readonly Counter _requests = make.CreateCounter(
        "etcd_server_client_requests_total",
        "Calls by kind, and by the version of etcd's interface that the client says it was made for.",
        "type",
        "client_api_version");
    private readonly Histogram? _seconds = areTimed
        ? make.CreateHistogram(
            "grpc_server_handling_seconds",
            "How long calls took.",
            [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
            ["grpc_type", "grpc_service", "grpc_method"])
        : null;

    private readonly ClientLoads _loads = loads;
    private readonly ConcurrentDictionary<(bool Stream, string Version), Counter> _versions = new();
    private readonly ConcurrentDictionary<string, Method> _methods = new(StringComparer.Ordinal);

    /// <summary>Calls that were begun and have not ended.</summary>
    public long Open => (long)_methods.Values.Sum(static method => method.Open);

    /// <summary>
    /// A method is served: it has its counters from now on, and not only after its first call. Dashboards subtract calls that ended from calls that were begun.
    /// </summary>
    public void Serve(string method, MethodType type) =>
        _methods.GetOrAdd(method, static (name, from) => new Method(from.Self, name, from.type), (Self: this, type)).ShowEnds();

    /// <summary>A call begins; the method is as in gRPC, "/package.Service/Method".</summary>
    public Method Begin(string method, MethodType type)
    {
        Method found = _methods.GetOrAdd(method, static (name, from) => new Method(from.Self, name, from.type), (Self: this, type));
        found.Started.Inc();
        return found;
    }

    /// <summary>A client says which version it was made for; null when it says nothing.</summary>
    public void CountRequest(bool isStream, string? version)
    {
        // Clients could say anything, and every new word is kept for ever.
        if (version is null || _versions.Count >= MaxVersions || !IsVersion(version))
        {
            version = "unknown";
        }

        _versions.GetOrAdd((isStream, version), static (key, requests) => requests.WithLabels(key.Stream ? "stream" : "unary", key.Version), _requests).Inc();
    }

    private static bool IsVersion(string text) => text.Length is > 0 and <= 16 && text.All(static letter => letter is (>= '0' and <= '9') or '.');

    private static string TypeOf(MethodType type) => type switch
    {
        MethodType.Unary => "unary",
        MethodType.ClientStreaming => "client_stream",
        MethodType.ServerStreaming => "server_stream",
        _ => "bidi_stream",
    };

    /// <summary>The counters of one method.</summary>
    public sealed class Method
    {
        private readonly Counter?[] _ended = new Counter?[Codes];
        private readonly CallMetrics _metrics;
        private readonly Counter _received;
        private readonly Counter _sent;
        private readonly Histogram? _seconds;
        private readonly CallTimes? _times;
        private readonly string _service;
        private readonly string _name;
        private readonly string _type;

        internal Method(CallMetrics metrics, string method, MethodType type)
        {
            string[] parts = method.Split('/');
            _metrics = metrics;
            _service = parts[^2];
            _name = parts[^1];
            _type = TypeOf(type);
            Started = metrics._started.WithLabels(_type, _service, _name);
            _received = metrics._received.WithLabels(_type, _service, _name);
            _sent = metrics._sent.WithLabels(_type, _service, _name);
            _seconds = metrics._seconds?.WithLabels(_type, _service, _name);
            _times = metrics._loads.Of(method);
        }

        internal Counter Started { get; }

        internal double Open => Started.Value - _ended.Sum(static ended => ended?.Value ?? 0);

        /// <summary>A message came in.</summary>
        /// <returns>Its bytes.</returns>
        public long Received(object? message)
        {
            long bytes = SizeOf(message);
            _received.Inc();
            _metrics._receivedBytes.Inc(bytes);
            return bytes;
        }

        /// <summary>A message goes out.</summary>
        /// <returns>Its bytes.</returns>
        public long Sent(object? message, long bytesBefore = 0)
        {
            long bytes = SizeOf(message) + bytesBefore;
            _sent.Inc();
            _metrics._sentBytes.Inc(bytes);
            return bytes;
        }

        private static int SizeOf(object? message) => (message as IMessage)?.CalculateSize() ?? 0;

        /// <summary>The call has ended.</summary>
        /// <param name="code">With what.</param>
        /// <param name="begunAt">The timestamp of its beginning.</param>
        public void End(StatusCode code, long begunAt)
        {
            _seconds?.Observe(Stopwatch.GetElapsedTime(begunAt).TotalSeconds);
            if (code is StatusCode.OK or StatusCode.Cancelled or StatusCode.DeadlineExceeded or StatusCode.Unavailable)
            {
                // A call that was refused is no work, and saying no is fast.
                _times?.Observe(Stopwatch.GetElapsedTime(begunAt));
            }

            EndsWith((int)code is >= 0 and < Codes ? code : StatusCode.Unknown).Inc();
        }

        /// <summary>Has the counter of calls that ended well, before one has.</summary>
        internal void ShowEnds() => EndsWith(StatusCode.OK).Inc(0);

        private Counter EndsWith(StatusCode code) => _ended[(int)code] ??= _metrics._handled.WithLabels(NameOf(code), _name, _service, _type);

        /// <summary>Go spells one of them otherwise.</summary>
        private static string NameOf(StatusCode code) => code == StatusCode.Cancelled ? "Canceled" : code.ToString();
    }
}
