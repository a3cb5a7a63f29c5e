using System.Net.Sockets;
using Grpc.Core;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Status;

namespace Veche.Cli.Doctor;

/// <summary>Asks all members what the checks need to know. What one keeps to itself stays unknown.</summary>
internal sealed class Examination(ConnectionSettings settings) : IDisposable
{
    private const long MostBytesOfMetrics = 16 << 20;

    private readonly Connection _connection = new(settings);
    private readonly HttpClient _http = new(new SocketsHttpHandler { SslOptions = Channels.Tls(settings) })
    {
        Timeout = settings.Timeout,
        MaxResponseContentBufferSize = MostBytesOfMetrics
    };

    public async Task<Patient> RunAsync(CancellationToken cancellationToken)
    {
        using var probe = new StatusProbe(settings);
        IReadOnlyList<EndpointStatus> statuses = await probe.AskClusterAsync(settings.Timeout, cancellationToken).ConfigureAwait(false);
        MemberExam[] members = await Task.WhenAll(statuses
            .DistinctBy(static status => status.MemberId ?? (object)status.Endpoint)
            .Select(status => ExamineAsync(status, cancellationToken))).ConfigureAwait(false);
        AuthStatusResponse? users = null;
        AlarmResponse? alarms = null;
        if (members.FirstOrDefault(static member => member.Status.TakesPart) is { Status.Endpoint: var endpoint })
        {
            users = await AskAsync(
                endpoint,
                static (member, options) => new Auth.AuthClient(member).AuthStatusAsync(new AuthStatusRequest(), options),
                cancellationToken).ConfigureAwait(false);
            alarms = await AskAsync(
                endpoint,
                static (member, options) => new Maintenance.MaintenanceClient(member).AlarmAsync(new AlarmRequest(), options),
                cancellationToken).ConfigureAwait(false);
        }

        return new Patient(
            members,
            users?.Enabled,
            alarms?.Alarms.Select(alarm => $"{alarm.Alarm.ToString().ToUpperInvariant()} at {NameOf(members, alarm.MemberID)}").ToArray());
    }

    public void Dispose()
    {
        _connection.Dispose();
        _http.Dispose();
    }

    private static string NameOf(IEnumerable<MemberExam> members, ulong id) =>
        members.FirstOrDefault(member => member.Status.MemberId == id)?.Name ?? Texts.Id(id);

    private async Task<MemberExam> ExamineAsync(EndpointStatus status, CancellationToken cancellationToken)
    {
        if (status.Response is null)
        {
            return new MemberExam(status, null, null);
        }

        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri(status.Endpoint + "/metrics"), cancellationToken).ConfigureAwait(false);
            TimeSpan? ahead = response.Headers.Date is { } date ? date - DateTimeOffset.UtcNow : null;
            return new MemberExam(
                status,
                response.IsSuccessStatusCode ? Metrics.Parse(await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false)) : null,
                ahead);
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException or TaskCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            return new MemberExam(status, null, null);
        }
    }

    private async Task<T?> AskAsync<T>(string endpoint, Connection.Call<T> call, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await _connection.AskAsync(endpoint, call, settings.Timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
