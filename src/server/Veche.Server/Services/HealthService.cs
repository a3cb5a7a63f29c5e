using Grpc.Core;
using Grpc.Health.V1;
using Veche.Hosting;
using Veche.Server.Membership;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace Veche.Server.Services;

/// <summary>grpc.health.v1. As in etcd, the service "" needs no leader; the service "readyz" does.</summary>
internal sealed class HealthService(MemberContext member) : Health.HealthBase
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        StatusOf(request.Service) is var status and not ServingStatus.ServiceUnknown
            ? Task.FromResult(new HealthCheckResponse { Status = status })
            : throw new RpcException(new Status(StatusCode.NotFound, "unknown service"));

    public override async Task Watch(HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        ServingStatus? told = null;
        while (true)
        {
            ServingStatus now = StatusOf(request.Service);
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

    private ServingStatus StatusOf(string service) =>
        service is not ("" or "readyz") ? ServingStatus.ServiceUnknown
        : member.Health.WhyFails(service.Length == 0 ? HealthCheck.Grpc : HealthCheck.GrpcReady) is null ? ServingStatus.Serving
        : ServingStatus.NotServing;
}
