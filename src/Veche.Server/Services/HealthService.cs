using Grpc.Core;
using Grpc.Health.V1;
using Veche.Hosting;

namespace Veche.Server.Services;

/// <summary>grpc.health.v1: the member as a whole (service "") serves while it knows a leader, and is neither cut off nor far behind.</summary>
internal sealed class HealthService(MemberContext member) : Health.HealthBase
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) => request.Service.Length == 0
        ? Task.FromResult(new HealthCheckResponse { Status = Now() })
        : throw new RpcException(new Status(StatusCode.NotFound, "unknown service"));

    public override async Task Watch(HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        HealthCheckResponse.Types.ServingStatus? told = null;
        while (true)
        {
            HealthCheckResponse.Types.ServingStatus now = request.Service.Length == 0 ? Now() : HealthCheckResponse.Types.ServingStatus.ServiceUnknown;
            if (now != told)
            {
                told = now;
                await responseStream.WriteAsync(new HealthCheckResponse { Status = now }, context.CancellationToken).ConfigureAwait(false);
            }

            await WaitAsync(context.CancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>In quarantine nothing else is served, but that it is so is still told.</summary>
    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(
            cancellationToken, member.Guard.Reason is null ? member.Stopping : CancellationToken.None);
        try
        {
            await Pause.ForAsync(LookEvery, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            if (member.Guard.Reason is null)
            {
                throw Errors.Stopped();
            }
        }
    }

    /// <summary>
    /// While the store's files are put in order, clients that look at this go to another member, if that was asked for
    /// (<c>--stop-grpc-service-on-defrag</c>).
    /// </summary>
    private bool IsDefragmenting => member.Options.StopGrpcServiceOnDefrag && member.Meters.DefragmentsInFlight.Value > 0;

    private HealthCheckResponse.Types.ServingStatus Now() =>
        member.Host.Status is { Leader.IsNone: true } or { CanServe: false }
        || member.Guard.Reason is not null || member.Standby.WhyNoKeys is not null || IsDefragmenting
        ? HealthCheckResponse.Types.ServingStatus.NotServing
        : HealthCheckResponse.Types.ServingStatus.Serving;
}
