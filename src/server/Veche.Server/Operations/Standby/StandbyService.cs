using Grpc.Core;
using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Server.Reads;
using Veche.Server.Semantics;
using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>
/// What operators and other clusters ask of a cluster's role. All methods but Status are for administrators, so a quorum has confirmed this member's state
/// before they run.
/// </summary>
internal sealed class StandbyService(
    MemberContext member, Sources sources, StandbyCommands commands, HistoryHold hold, ReadConfirmation confirmation, StateWaiters waiters)
    : Api.Replication.Standby.StandbyBase
{
    private const int MaxFetchBytes = 4 << 20;
    private const int MaxFetchWaitMs = 5000;

    private readonly Promotion _promotion = new(member, sources, commands);
    private readonly Readiness _readiness = new(member, sources);

    public override async Task<StandbyStatus> Status(StandbyStatusRequest request, ServerCallContext context)
    {
        if (request.Linearizable)
        {
            await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        }

        StandbyStatus status = member.ReadStandbyStatus();
        if (request.Probes && status.State is { Source.Kind: RemoteCluster.Types.Kind.Etcd, Gateways.Count: > 0 })
        {
            var members = await _readiness.AskAllAsync(remote: null, context.CancellationToken).ConfigureAwait(false);
            status.GatewayProblems.AddRange(PromotionChecks.OfGateways(status.State, members.Values));
        }

        return request.Probes ? await commands.ProbeAsync(status, context.CancellationToken).ConfigureAwait(false) : status;
    }

    public override Task<StandbyStatus> Follow(FollowRequest request, ServerCallContext context) => WithSourceAsync(context, async cancellationToken =>
    {
        RemoteCluster remote = await sources.IdentifyAsync(request, cancellationToken).ConfigureAwait(false);
        remote.MayReplace = request is { CopyAgain: true, ClusterId: not 0 };
        var fetch = new FetchRequest { After = member.Store.CurrentRevision, AcceptsDeletedRanges = true };
        SourceReport own = Report(fetch);
        await using ISource source = sources.Open(remote);

        // A report from an archive takes a whole restore, and an empty cluster has nothing to compare with it.
        SourceReport report = request.IsArchive && own is { Revision: Store.KeyValueStore.FirstRevision, State.History.Count: 0 }
            ? new SourceReport { ClusterId = remote.ClusterId }
            : await source.FetchAsync(own.State.Role == ClusterRole.Standby && !request.CopyAgain ? fetch : new FetchRequest(), cancellationToken)
                .ConfigureAwait(false);
        (StandbyCommand.Types.Follow? follow, string? problem) = SourceChecks.Admit(own, fetch, remote, report, request.CopyAgain);
        if (follow is null)
        {
            throw new SourceException(problem!);
        }

        if (request.DryRun)
        {
            return new StandbyStatus(member.Standby.Status()) { State = new StandbyState(own.State) { Source = remote } };
        }

        return await ChangeAsync(new StandbyCommand { Generation = own.State.Generation, Follow = follow }, cancellationToken).ConfigureAwait(false);
    });

    public override Task<Comparison> Verify(VerifyRequest request, ServerCallContext context) => WithSourceAsync(context, _promotion.VerifyAsync);

    public override Task<PromoteReply> Promote(PromoteRequest request, ServerCallContext context) =>
        WithSourceAsync(context, cancellationToken => _promotion.RunAsync(request, cancellationToken));

    public override async Task<StandbyStatus> Fence(FenceRequest request, ServerCallContext context)
    {
        StandbyState state = member.Store.Standby;
        if (state.Source is not null)
        {
            throw Refusal(state.YieldedToAttempt != 0
                ? PromotionChecks.HasYielded
                : "this cluster follows a source, and accepts no writes; 'veche standby promote' makes it the primary");
        }

        if (request.Lift && await sources.FindSuccessorAsync(state, silent: null, context.CancellationToken).ConfigureAwait(false) is { } successor)
        {
            throw Refusal($"cluster {successor.ClusterId:x} has been promoted, and two would accept writes; 'veche standby status' says how to choose one");
        }

        var command = request.Lift ? new StandbyCommand { Resume = new() } : new StandbyCommand { Fence = new() };
        command.Generation = state.Generation;
        StandbyStatus status = request.Lift == (state.Role == ClusterRole.Primary)
            ? member.Standby.Status()
            : await ChangeAsync(command, context.CancellationToken).ConfigureAwait(false);
        return await commands.ProbeAsync(status, context.CancellationToken).ConfigureAwait(false);
    }

    public override Task<StandbyStatus> Forget(ForgetRequest request, ServerCallContext context)
    {
        StandbyState state = member.Store.Standby;
        StandbyCommand command = request.HasGatewayName
            ? state.Gateways.FirstOrDefault(known => known.Name == request.GatewayName) is { } gateway
                ? new StandbyCommand { SetGateway = new() { Gateway = gateway, Remove = true } }
                : throw Refusal("there is no gateway of that name; 'veche standby status' lists them", StatusCode.NotFound)
            : state.Standbys.FirstOrDefault(known => known.ClusterId == request.StandbyClusterId) is { } standby
                ? new StandbyCommand { SetStandby = new() { Standby = standby, Remove = true } }
                : throw Refusal($"there is no standby {request.StandbyClusterId:x}; 'veche standby status' lists them", StatusCode.NotFound);
        return ChangeAsync(command, context.CancellationToken);
    }

    public override async Task<SourceReport> Fetch(FetchRequest request, ServerCallContext context)
    {
        long? asOfNs = member.Standby.IsPrimary ? null : member.Standby.AsOfNs();
        long arrivedMs = member.Clock.NowMs;
        bool isPrimary = member.Standby.IsPrimary;
        request.MaxBytes = Math.Clamp(request.MaxBytes, 0, MaxFetchBytes);
        if (request.After > 0)
        {
            hold.Fetches(context.Peer, request.After);
        }

        if (request.WantsKeysHash)
        {
            hold.Hashes(context.Peer);
        }

        if (request.WaitMs > 0 && request.After == member.Store.CurrentRevision)
        {
            using Deadline limit = MemberClock.System.Limit(Math.Min(request.WaitMs, MaxFetchWaitMs), context.CancellationToken, member.Stopping);
            await waiters.WaitAsync(new CausalToken(0, request.After + 1, 0, 0), limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            member.ThrowIfStopping();
        }

        SourceReport report = Report(request);
        report.AgeMs = isPrimary ? 0 : asOfNs is { } known ? Math.Max(0, arrivedMs - (known / 1_000_000) + 1) : -1;
        report.Problem = member.Standby.WhyStopped ?? string.Empty;
        Membership.MemberHistory.Describe(member, report);
        report.Upstream.AddRange(member.Standby.Upstream);
        report.Endpoints.AddRange(request.After == 0 || request.WantsInventory ? commands.Self().Endpoints : []);
        return report;
    }

    public override Task<StandbyStatus> Attach(AttachRequest request, ServerCallContext context)
    {
        var set = new StandbyCommand.Types.SetStandby { Standby = Checked(request.Standby), OwnClusterId = member.Identity.ClusterId };
        return ChangeAsync(new StandbyCommand { SetStandby = set }, context.CancellationToken);
    }

    public override Task<StandbyStatus> CallBack(CallBackRequest request, ServerCallContext context) => WithSourceAsync(context, async cancellationToken =>
    {
        StandbyState state = member.Store.Standby;
        if (state.Role == ClusterRole.Primary)
        {
            RemoteCluster standby = state.Standbys.FirstOrDefault(known => known.ClusterId == request.StandbyClusterId)
                ?? throw new SourceException("the standby has not registered with the source yet; 'veche standby status' at the standby says why");
            var members = await _readiness.AskAllAsync(standby, cancellationToken).ConfigureAwait(false);
            if (members.Values.FirstOrDefault(static one => one.CallProblem.Length > 0) is { } failed)
            {
                throw new SourceException(
                    $"the source cannot call the standby from member {failed.Name}, so it could not follow it or resume after an abort: {failed.CallProblem}");
            }
        }

        return member.Standby.Status();
    });

    public override Task<StandbyStatus> Demote(StandbyCommand.Types.Demote request, ServerCallContext context)
    {
        Checked(request.Successor);
        return ChangeAsync(new StandbyCommand { Demote = request }, context.CancellationToken);
    }

    private static RemoteCluster Checked(RemoteCluster? remote) =>
        (Sources.Refusal(remote) ?? (remote!.Kind == RemoteCluster.Types.Kind.Veche ? null : "a standby is a Veche cluster")) is { } refusal
            ? throw Errors.BadRequest($"{refusal}; check the standby's --advertise-client-urls")
            : remote!;

    private static RpcException Refusal(string why, StatusCode code = StatusCode.FailedPrecondition) => new(new Status(code, $"veche: {why}"));

    private async Task<T> WithSourceAsync<T>(ServerCallContext context, Func<CancellationToken, Task<T>> work)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        try
        {
            return await work(ended.Token).ConfigureAwait(false);
        }
        catch (SourceException exception)
        {
            throw Refusal(exception.Message);
        }
        catch (OperationCanceledException)
        {
            member.ThrowIfStopping();
            throw;
        }
    }

    private SourceReport Report(FetchRequest request)
    {
        try
        {
            SourceReport report = member.Store.ReportWithinLimit(request);
            report.ClusterId = member.Identity.ClusterId;
            return report;
        }
        catch (Store.StoreException exception)
        {
            throw Errors.Of(exception.Error);
        }
    }

    private async Task<StandbyStatus> ChangeAsync(StandbyCommand command, CancellationToken cancellationToken)
    {
        await commands.ProposeAsync(command, cancellationToken).ConfigureAwait(false);
        return member.Standby.Status();
    }
}
