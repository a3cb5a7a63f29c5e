using System.Security.Cryptography;
using Grpc.Core;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Server.Membership;
using Veche.Server.Writes;
using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>Proposes standby commands in the cluster's own name. The caller has checked the operator's permission.</summary>
internal sealed class StandbyCommands(MemberContext member, Proposals proposals, MemberDirectory directory, ClusterVersion versions)
{
    public static ulong NewEpochId() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <summary>This cluster as another one reaches it.</summary>
    public RemoteCluster Self() => new()
    {
        ClusterId = member.Identity.ClusterId,
        IsAdvertised = true,
        Endpoints =
        {
            directory.List()
                .Where(known => !known.IsLearner && !member.Host.Status.Configuration.IsWitness(new Raft.MemberId(known.ID)))
                .SelectMany(static known => known.ClientURLs)
                .Where(Sources.IsClientUrl)
                .Take(Sources.MaxEndpoints),
        },
    };

    public bool AllKnowDeletedRanges() => versions.AllKnew(SharedFeature.DeletedRanges);

    public bool AllKnowCutover() => versions.AllKnew(SharedFeature.Cutover);

    /// <summary>Null when all members have the feature level of <see cref="AllKnowCutover"/>; otherwise who is behind.</summary>
    public async Task<string?> AskForCutoverAsync(CancellationToken cancellationToken) =>
        await versions.FindWhoIsBehindAsync(SharedFeature.Cutover, cancellationToken).ConfigureAwait(false) is { } behind && !AllKnowCutover()
            ? behind.Detail["veche: ".Length..]
            : null;

    /// <summary>Tries a write at a primary, and notes in the status why it failed.</summary>
    public async Task<StandbyStatus> ProbeAsync(StandbyStatus status, CancellationToken cancellationToken)
    {
        async Task<string> WriteAsync()
        {
            try
            {
                var probe = new Command { Txn = PromotionChecks.ProbeWrite(), Caller = new Caller { IsMember = true } };
                await proposals.ProposeAsync<Api.TxnResponse>(probe, CancellationToken.None).ConfigureAwait(false);
                return string.Empty;
            }
            catch (RpcException refusal)
            {
                return refusal.Status.Detail;
            }
        }

        if (status.IsPrimary() && !member.IsWitness)
        {
            Task<string> write = member.Host.Status.Leader.IsNone ? Task.FromResult("it has no leader") : WriteAsync();
            await write.WithinAsync(Sources.ProbeTimeout, member.Clock.Time, cancellationToken).ConfigureAwait(false);
            status.WriteProblem = write.IsCompleted ? await write.ConfigureAwait(false) : "a write got no answer in time";
        }

        return status;
    }

    /// <summary>Returns the state right after the command.</summary>
    /// <exception cref="RpcException">It was refused, or its outcome is unknown.</exception>
    public async Task<StandbyState> ProposeAsync(StandbyCommand command, CancellationToken cancellationToken)
    {
        // An older member would skip the command, and go on accepting writes. Once a cluster has a history or a source, all its members were new enough.
        if (member.Store.Standby is { History.Count: 0, Source: null })
        {
            await RequireFeatureAsync(cancellationToken).ConfigureAwait(false);
        }

        return await proposals.ProposeAsync<StandbyState>(new Command { Standby = command, Caller = new Caller { IsMember = true } }, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <exception cref="RpcException">A member is of an older release, or does not answer.</exception>
    public async Task RequireFeatureAsync(CancellationToken cancellationToken)
    {
        if (await versions.FindWhoIsBehindAsync(SharedFeature.Standby, cancellationToken).ConfigureAwait(false) is { } behind)
        {
            throw new RpcException(behind);
        }
    }
}
