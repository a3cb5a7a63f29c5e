using System.Net.Sockets;
using Veche.Api;
using Veche.Cli.Status;
using Veche.Remote;

namespace Veche.Cli.Doctor;

/// <summary>Asks all members what the checks need to know. What one keeps to itself stays unknown.</summary>
internal sealed class Examination(ConnectionSettings settings) : IDisposable
{
    private const long MostBytesOfMetrics = 16 << 20;

    private readonly HttpClient _http = new(Channels.NewHandler(settings))
    {
        Timeout = settings.Timeout,
        MaxResponseContentBufferSize = MostBytesOfMetrics
    };

    public async Task<Patient> RunAsync(CancellationToken cancellationToken)
    {
        using var probe = new StatusProbe(settings);
        IReadOnlyList<EndpointStatus> statuses = await probe.AskClusterAsync(settings.Timeout, cancellationToken).ConfigureAwait(false);
        if (EndpointStatus.AreOfSeveralClusters(statuses))
        {
            throw new CommandFailedException(ExitCode.Refused, ClusterSummary.Of(statuses).Text);
        }

        MemberExam[] members = await Task.WhenAll(EndpointStatus.MembersOf(statuses)
            .DistinctBy(static status => status.MemberId ?? (object)status.Endpoint)
            .Select(status => ExamineAsync(status, cancellationToken))).ConfigureAwait(false);
        EndpointStatus? current = statuses.FirstOrDefault(static status => status is { TakesPart: true, IsLearner: false, View: not { IsWitness: true } });
        AuthStatusResponse? users = current is null || probe.HasLoggedIn ? null : await probe.TryAskAsync(
            current.Endpoint,
            static (member, options) => new Auth.AuthClient(member).AuthStatusAsync(new AuthStatusRequest(), options),
            settings.Timeout,
            cancellationToken).ConfigureAwait(false);

        // Without a leader a member's alarms may be stale. One that it has is still worth telling; that it has none proves nothing.
        string[] alarms = [.. (current is null ? statuses : [current])
            .SelectMany(static status => status.Response is { } response ? ReportedAlarm.In(response) : [])
            .Select(alarm => $"{alarm.Kind} at {NameOf(members, alarm.Member)}")
            .Distinct()];
        return new Patient(members, probe.HasLoggedIn ? true : users?.Enabled, current is null && alarms.Length == 0 ? null : alarms)
        {
            StrayEndpoints = [.. statuses.Where(static status => status.IsStray).Select(static status => status.Endpoint)],
            OwnCertificate = Channels.OwnCertificate(settings)?.At(DateTimeOffset.UtcNow),
        };
    }

    public void Dispose() => _http.Dispose();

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
            using HttpResponseMessage response = await _http
                .GetAsync(new Uri(new Uri(status.Endpoint), "/metrics"), cancellationToken).ConfigureAwait(false);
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
}
