using Grpc.Core;
using Veche.Api;

namespace Veche.Remote;

/// <summary>Reads a member's metrics. They stand in for the status, which later releases of etcd 3.5 give only to root. They do not show alarms.</summary>
internal sealed class MetricsStatus(Connection connection) : IDisposable
{
    private const long MaxBytes = 16 << 20;

    /// <summary>The metrics do not name the leader.</summary>
    private const ulong AnotherMember = ulong.MaxValue;

    private readonly HttpClient _http = new(Channels.NewHandler(connection.Settings))
    {
        Timeout = connection.Settings.Timeout,
        MaxResponseContentBufferSize = MaxBytes,
    };

    public static bool IsDenied(Exception? failure) =>
        failure is RpcException refusal && refusal.Status.Detail.EndsWith("permission denied", StringComparison.Ordinal);

    /// <summary>Null when they cannot be read.</summary>
    public async Task<string?> ReadAsync(string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            return await _http.GetStringAsync(new Uri(new Uri(endpoint), "/metrics"), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException
            || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>Null when the member does not tell enough.</summary>
    public async Task<StatusResponse?> AskAsync(string endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (await ReadAsync(endpoint, cancellationToken).ConfigureAwait(false) is not { } text)
        {
            return null;
        }

        ResponseHeader header;
        try
        {
            header = (await connection.AskAsync(
                endpoint,
                static (member, options) => new Cluster.ClusterClient(member).MemberListAsync(new MemberListRequest(), options),
                timeout,
                cancellationToken).ConfigureAwait(false)).Header;
        }
        catch (RpcException)
        {
            return null;
        }

        Metrics metrics = Metrics.Parse(text);
        return metrics.Sum("etcd_server_has_leader") is not { } hasLeader ? null : new StatusResponse
        {
            Header = header,
            Version = text.Split("etcd_server_version{server_version=\"") is [_, var rest, ..] ? rest.Split('"', 2)[0] : string.Empty,
            Leader = hasLeader == 0 ? 0 : metrics.Sum("etcd_server_is_leader") > 0 ? header.MemberId : AnotherMember,
            RaftTerm = header.RaftTerm,
            RaftIndex = (ulong)(metrics.Sum("etcd_server_proposals_committed_total") ?? 0),
            RaftAppliedIndex = (ulong)(metrics.Sum("etcd_server_proposals_applied_total") ?? 0),
            DbSize = (long)(metrics.Sum("etcd_mvcc_db_total_size_in_bytes") ?? 0),
        };
    }

    public void Dispose() => _http.Dispose();
}
