using Grpc.Core;
using Veche.Api.Replication;
using Veche.Hosting;

namespace Veche.Server.Standby;

/// <summary>
/// Where the gateways in front of an etcd source register, and learn what to do. The method is for administrators, so a quorum has confirmed this member's
/// state before it runs: a gateway never sees a state that is older than its last one.
/// </summary>
internal sealed class GatewaysService(MemberContext member, StandbyCommands commands) : Gateways.GatewaysBase
{
    private const int MaxWaitMs = 5000;

    public override async Task<StandbyState> Poll(GatewayPoll request, ServerCallContext context)
    {
        if (request.Gateway is not { } gateway || !GatewayName.IsValid(gateway.Name))
        {
            throw Errors.BadRequest($"a gateway's name has 1 to {GatewayName.MaxLength} characters, and no control character");
        }

        Api.Replication.Gateway? stored = member.Store.Standby.Gateways.FirstOrDefault(known => known.Name == gateway.Name);
        if (request.Leaves ? stored is not null : stored?.HeldAttempt != gateway.HeldAttempt)
        {
            // A copy, so that no unknown field of any size is stored.
            var copy = new Api.Replication.Gateway { Name = gateway.Name, HeldAttempt = gateway.HeldAttempt };
            var set = new StandbyCommand.Types.SetGateway { Gateway = copy, Remove = request.Leaves };
            await commands.ProposeAsync(new StandbyCommand { SetGateway = set }, context.CancellationToken).ConfigureAwait(false);
        }

        member.Gateways.Record(request, member.Store.Standby);
        using Deadline limit = MemberClock.System.Limit(Math.Clamp(request.WaitMs, 0, MaxWaitMs), context.CancellationToken, member.Stopping);
        for (Task changed = member.Standby.Changed;
            member.Store.Standby.Generation == request.KnownGeneration && !limit.IsCancellationRequested;
            changed = member.Standby.Changed)
        {
            await changed.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        StandbyState state = member.Store.Standby;
        return state.Takeover is { } takeover
            ? new StandbyState(state) { FenceId = Etcd.FenceAlarm.IdOf(member.Identity.ClusterId, takeover.Attempt) }
            : state;
    }
}
