using System.Security.Cryptography;
using System.Threading.Channels;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Auth;
using Veche.Server.ExactlyOnce;
using Veche.Server.Leases;
using Veche.Server.Limits;
using Veche.Server.Reads;
using Veche.Server.Writes;
using Veche.Store;
using Veche.Store.Leases;
using Veche.Store.Standby;

namespace Veche.Server.Services;

/// <summary>Leases. Time is counted by the leader; every member passes questions about it on.</summary>
internal sealed class LeaseService(MemberContext member, LeaseKeeper keeper, Authenticator authenticator, Proposals proposals, ReadConfirmation confirmation)
    : Lease.LeaseBase
{
    /// <summary>Keep-alives of one stream that are under way at once; the next ones wait where they are.</summary>
    private const int MostKeepAlivesAtOnce = 256;

    /// <summary>About what a lease takes in a list, as an object and as JSON.</summary>
    private const int ListedLeaseBytes = 100;

    public override async Task<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request, ServerCallContext context)
    {
        if (RequestValidator.Check(request) is { } error)
        {
            throw Errors.Of(error);
        }

        // etcd: not shorter than one and a half election timeouts, or a change of leaders would end it.
        long least = ((3L * member.Options.ElectionTimeoutMs / 2) + 999) / 1000;
        var grant = new LeaseGrantRequest { ID = request.ID, TTL = Math.Max(request.TTL, least) };
        if (grant.ID == 0)
        {
            grant.ID = ((long)RandomNumberGenerator.GetInt32(int.MaxValue) << 31) + RandomNumberGenerator.GetInt32(1, int.MaxValue);
        }

        LeaseGrantResponse response = await proposals.ProposeAsync<LeaseGrantResponse>(
            // What was filled in here differs from attempt to attempt; the digest is of what the client asked for.
            new Command
            {
                LeaseGrant = grant,
                SessionDigest = context.Asked(MetadataNames.Session) is null ? Google.Protobuf.ByteString.Empty : SessionTerms.DigestOf(request)
            },
            context).ConfigureAwait(false);
        member.Complete(response.Header);
        return response;
    }

    public override async Task<LeaseRevokeResponse> LeaseRevoke(LeaseRevokeRequest request, ServerCallContext context)
    {
        var command = new Command { LeaseRevoke = request };
        LeaseRevokeResponse response = await proposals.ProposeAsync<LeaseRevokeResponse>(command, context).ConfigureAwait(false);
        member.Complete(response.Header);
        return response;
    }

    public override async Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream, IServerStreamWriter<LeaseKeepAliveResponse> responseStream, ServerCallContext context)
    {
        await LeaderWatch.AwaitLeaderAsync(member, context).ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        using var leader = new LeaderWatch(member, context, isKeepAlive: true);

        // Each waits until the leader has made sure that it leads, and all that come meanwhile may share one wait. One after the other, a stream with many
        // leases would fall behind, and lose them, as soon as a busy cluster takes longer for one than the next is away.
        var asked = Channel.CreateBounded<(LeaseKeepAliveResponse Answer, Task<long> Renewing)>(new BoundedChannelOptions(MostKeepAlivesAtOnce)
        {
            SingleReader = true,
            SingleWriter = true,
            AllowSynchronousContinuations = true,
        });
        Task asking = AskAsync(requestStream, asked.Writer, context, ended.Token);
        Task answering = AnswerAsync();
        try
        {
            if (await Task.WhenAny(answering, leader.End).ConfigureAwait(false) != answering)
            {
                throw await leader.End.ConfigureAwait(false);
            }

            await answering.ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            member.ThrowIfStopping();
            context.Status = new Status(StatusCode.Cancelled, "the client disconnected");
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(asking, answering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task AnswerAsync()
        {
            await foreach ((LeaseKeepAliveResponse answer, Task<long> renewing) in asked.Reader.ReadAllAsync(ended.Token).ConfigureAwait(false))
            {
                leader.HasLeases = true;
                answer.TTL = await renewing.ConfigureAwait(false);
                await responseStream.WriteAsync(answer, ended.Token).ConfigureAwait(false);
            }
        }
    }

    public override async Task<LeaseTimeToLiveResponse> LeaseTimeToLive(LeaseTimeToLiveRequest request, ServerCallContext context)
    {
        await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        var response = new LeaseTimeToLiveResponse { Header = member.NewHeader(), ID = request.ID, TTL = -1 };
        if (member.Store.FindLease(request.ID) is { } lease)
        {
            response.GrantedTTL = lease.TtlSeconds;
            response.TTL = await keeper.RemainingAsync(request.ID, context.CancellationToken).ConfigureAwait(false);
            if (request.Keys)
            {
                LeaseTimeToLiveResponse? WithKeys(long memoryBytes) =>
                    LeasePermissions.ReadKeys(member.Store, context.Caller(), request.ID, memoryBytes) is { } keys ? new(response) { Keys = { keys } } : null;
                response = await PacedReads.RunWholeAsync(context, WithKeys).ConfigureAwait(false);
            }
        }

        // After a demotion the leader no longer knows the lease's time.
        return member.Standby.IsPrimary ? response : throw Errors.Of(StandbyErrors.NotPrimary);
    }

    public override async Task<LeaseLeasesResponse> LeaseLeases(LeaseLeasesRequest request, ServerCallContext context)
    {
        await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        LeaseLeasesResponse? List(long memoryBytes) => member.Store.LeaseCount <= memoryBytes / ListedLeaseBytes ? ListLeases(context) : null;
        return await PacedReads.RunWholeAsync(context, List).ConfigureAwait(false);
    }

    private LeaseLeasesResponse ListLeases(ServerCallContext context)
    {
        var response = new LeaseLeasesResponse { Header = member.NewHeader() };
        foreach (LeaseRecord lease in member.Store.Leases())
        {
            LeasePermissions.RefuseUnlessMaySee(member.Store, context.Caller(), lease.Id);
            response.Leases.Add(new LeaseStatus { ID = lease.Id });
        }

        // The barrier may have brought a demotion, and the new primary may have granted leases since.
        return member.Standby.IsPrimary ? response : throw Errors.Of(StandbyErrors.NotPrimary);
    }

    /// <summary>Begins what the client asks for as it comes; whoever answers hears how it ended.</summary>
    private async Task AskAsync(
        IAsyncStreamReader<LeaseKeepAliveRequest> requests,
        ChannelWriter<(LeaseKeepAliveResponse Answer, Task<long> Renewing)> asked,
        ServerCallContext context,
        CancellationToken cancellationToken)
    {
        try
        {
            while (await requests.MoveNext(cancellationToken).ConfigureAwait(false))
            {
                // The header is of before the renewal: at a later revision the lease may have ended already.
                var answer = new LeaseKeepAliveResponse { Header = member.NewHeader(), ID = requests.Current.ID };
                await asked.WriteAsync((answer, RenewAsync(answer.ID, context, cancellationToken).AsTask()), cancellationToken).ConfigureAwait(false);
            }

            asked.Complete();
        }
        catch (Exception exception) when (asked.TryComplete(exception))
        {
            // Told behind what is still to be answered.
        }
    }

    /// <summary>Who it is is asked anew for each message: streams outlive tokens.</summary>
    private async ValueTask<long> RenewAsync(long id, ServerCallContext context, CancellationToken cancellationToken)
    {
        try
        {
            return member.Store.AcceptsAnyKeepAlive(id)
                ? await keeper.RenewAsync(id, cancellationToken).ConfigureAwait(false)
                : await keeper.RenewAsync(id, await authenticator.RecogniseAsync(context).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // This member may be behind, and the token newer than what it knows.
            await confirmation.ConfirmAsync(cancellationToken).ConfigureAwait(false);
        }

        try
        {
            return await keeper.RenewAsync(id, await authenticator.RecogniseAsync(context).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
        }
        catch (StoreException exception)
        {
            throw Errors.Of(exception.Error);
        }
    }
}
