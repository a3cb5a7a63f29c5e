using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Server.Options;

namespace Veche.Server.Standby.Etcd;

/// <summary>Calls to one member of etcd. Each throws <see cref="SourceException"/>, with an inner exception when another member would refuse too.</summary>
internal sealed class EtcdMember(string url, SourceOptions credentials) : IDisposable
{
    /// <summary>As key and as end of a range, it means all keys.</summary>
    public static readonly ByteString FirstKey = ByteString.CopyFrom(0);

    public static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(3);

    /// <summary>For what takes longer with more keys or revisions.</summary>
    public static readonly TimeSpan ScanLimit = TimeSpan.FromSeconds(30);

    private const int MaxMetricsBytes = 16 << 20;

    private readonly SourceChannels _channel = new([url], credentials, DirectClients.Marked);
    private HttpClient? _http;

    public string Url => url;

    public Task<T> CallAsync<T>(Func<CallInvoker, CallOptions, Task<T>> call, CancellationToken cancellationToken) =>
        _channel.CallAsync(call, CallLimit, cancellationToken);

    public Task<T> CallAsync<T>(Func<CallInvoker, CallOptions, Task<T>> call, TimeSpan limit, CancellationToken cancellationToken) =>
        _channel.CallAsync(call, limit, cancellationToken);

    /// <summary>A linearizable count of all keys, or of one.</summary>
    public Task<RangeResponse> CountAsync(bool allKeys, long revision, CancellationToken cancellationToken)
    {
        var request = new RangeRequest { Key = FirstKey, RangeEnd = allKeys ? FirstKey : ByteString.Empty, Revision = revision, CountOnly = true };
        return CallAsync(
            (invoker, options) => new KV.KVClient(invoker).RangeAsync(request, options).ResponseAsync, allKeys ? ScanLimit : CallLimit, cancellationToken);
    }

    public Task<StatusResponse> StatusAsync(CancellationToken cancellationToken) => CallAsync(
        static (invoker, options) => new Maintenance.MaintenanceClient(invoker).StatusAsync(new StatusRequest(), options).ResponseAsync, cancellationToken);

    /// <summary>By this member's own state.</summary>
    public Task<LeaseLeasesResponse> LeasesAsync(CancellationToken cancellationToken) => CallAsync(
        static (invoker, options) => new Lease.LeaseClient(invoker).LeaseLeasesAsync(new LeaseLeasesRequest(), options).ResponseAsync, cancellationToken);

    public async Task<int> CountMembersAsync(CancellationToken cancellationToken) => (await CallAsync(
        static (invoker, options) => new Cluster.ClusterClient(invoker).MemberListAsync(new MemberListRequest(), options).ResponseAsync, cancellationToken)
        .ConfigureAwait(false)).Members.Count;

    public Task<long> DownloadAsync(Stream destination, Action<long, long> progress, CancellationToken cancellationToken) =>
        CallAsync((invoker, options) => SnapshotDownload.RunAsync(invoker, options, destination, progress), Timeout.InfiniteTimeSpan, cancellationToken);

    public async Task<string> MetricsAsync(CancellationToken cancellationToken)
    {
        try
        {
            _http ??= new HttpClient(_channel.NewHandler(url)) { Timeout = CallLimit, MaxResponseContentBufferSize = MaxMetricsBytes };
            return await _http.GetStringAsync(new Uri(new Uri(url), "/metrics"), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // The next connection reads the certificates again.
            Interlocked.Exchange(ref _http, null)?.Dispose();
            throw new SourceException($"{url}: cannot read /metrics: {exception.GetBaseException().Message}");
        }
    }

    public void Dispose()
    {
        _http?.Dispose();
        _channel.Dispose();
    }
}
