using System.Globalization;
using System.Net.Sockets;
using Grpc.Core;
using Veche.Api;
using Veche.Remote;

namespace Veche.Cli.Dev;

/// <summary>How members are by what they tell everybody: once authentication is on, their status is for users, and this command is none.</summary>
/// <param name="endpoints">Their client URLs.</param>
internal sealed class OpenStatus(IEnumerable<string> endpoints) : IDisposable
{
    // The metrics do not name the leader; of interest is only whether it is the member itself.
    private const ulong Self = 1;
    private const ulong Another = 2;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Connection _connection = new(new ConnectionSettings { Endpoints = [.. endpoints] });

    /// <summary>Asks a member that has not given its status.</summary>
    /// <param name="refused">What it said instead.</param>
    /// <param name="timeout">For each of two questions.</param>
    /// <param name="cancellationToken">Ends the question.</param>
    /// <returns>Its status, or <paramref name="refused"/> when it tells nothing at all.</returns>
    public async Task<EndpointStatus> AskAsync(EndpointStatus refused, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        string metrics;
        try
        {
            metrics = await _http.GetStringAsync(new Uri($"{refused.Endpoint}/metrics"), limit.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException
            || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return refused;
        }

        ulong? term = await ConfirmedTermAsync(refused.Endpoint, timeout, cancellationToken).ConfigureAwait(false);
        return refused with { Response = Read(metrics, term), Error = null };
    }

    /// <summary>A member's term, once its leader has committed an entry and confirmed a read. Null without an answer.</summary>
    public async Task<ulong?> ConfirmedTermAsync(string endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            AuthStatusResponse auth = await _connection.AskAsync(
                endpoint,
                static (member, options) => new Auth.AuthClient(member).AuthStatusAsync(new AuthStatusRequest(), options),
                timeout,
                cancellationToken).ConfigureAwait(false);
            return auth.Header.RaftTerm;
        }
        catch (RpcException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _connection.Dispose();
    }

    private static StatusResponse Read(string metrics, ulong? term) => new()
    {
        Header = new ResponseHeader { MemberId = Self },
        Leader = term is null ? 0 : Value(metrics, "etcd_server_is_leader") == 1 ? Self : Another,
        RaftTerm = term ?? 0,
        RaftIndex = Value(metrics, "etcd_server_proposals_committed_total"),
        RaftAppliedIndex = Value(metrics, "etcd_server_proposals_applied_total"),
    };

    private static ulong Value(string metrics, string name)
    {
        foreach (ReadOnlySpan<char> line in metrics.AsSpan().EnumerateLines())
        {
            if (line.StartsWith(name) && line[name.Length..] is [' ', .. var value])
            {
                return (ulong)double.Parse(value, CultureInfo.InvariantCulture);
            }
        }

        return 0;
    }
}
