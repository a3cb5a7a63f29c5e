using System.Security.Cryptography;
using Grpc.Core;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Server.Membership;
using Veche.Server.Writes;
using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>Proposes standby commands in the cluster's own name. The caller has checked the operator's permission.</summary>
internal sealed class StandbyCommands(MemberContext member, Proposals proposals, MemberDirectory directory)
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
    public async Task<StandbyState> ProposeAsync(StandbyCommand command, CancellationToken cancellationToken) =>
        await proposals.ProposeAsync<StandbyState>(new Command { Standby = command, Caller = new Caller { IsMember = true } }, cancellationToken)
            .ConfigureAwait(false);
}
