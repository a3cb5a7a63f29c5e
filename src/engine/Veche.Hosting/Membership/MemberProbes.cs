using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Peers;

namespace Veche.Hosting;

/// <summary>Finds out about other members what the protocol does not tell: whether one answers at an address, and how far its state machine is.</summary>
internal sealed class MemberProbes(IReplicaHost host, ReplicaHostOptions options, IPeerRoster roster, PeerDialer dialer)
{
    /// <summary>Shorter than a step may take, so that an address that stays silent is reported as such.</summary>
    private const int MinProbeMs = 2500;

    /// <summary>Null when a process answers at the address that can be added under this id.</summary>
    public async Task<StepResult?> WhyNotAddAsync(MemberId member, DnsEndPoint address, CancellationToken cancellationToken)
    {
        // A removed member answers like a new one until it learns of its removal.
        if (roster.IsRemoved(member))
        {
            return new StepResult(StepStatus.Refused, $"member {member.Value} was removed from the cluster. A new member needs a new id");
        }

        using Deadline limit = options.Clock.Limit(Math.Max(2L * options.ElectionTimeoutMs, MinProbeMs), cancellationToken);
        string name = SocketFileEndPoint.NameOf(address);
        try
        {
            return (await AskNewcomerAsync(member, address, limit.Token).ConfigureAwait(false))?.IsOfAnotherCluster(host.Status.Configuration) == true
                ? new StepResult(
                    StepStatus.Refused,
                    $"member {member.Value} at {name} was started without Join, or on another cluster's data, so it has a history of its own. "
                        + "Stop it, empty its data directory, and start it with Join")
                : null;
        }
        catch (PeerRefusedException refused) when (refused.Status == HandshakeStatus.WrongCluster)
        {
            return new StepResult(
                StepStatus.WrongMember,
                $"the member at {name} has another ClusterId than this cluster, whose ClusterId is {options.ClusterId}. Check that setting and the address");
        }
        catch (PeerRefusedException refused) when (refused.Status == HandshakeStatus.WrongMember)
        {
            return new StepResult(
                StepStatus.WrongMember,
                $"the member at {name} is not member {member.Value}, or was removed from the cluster. Check the address. A new member needs a new id");
        }
        catch (Exception exception) when (exception is IOException or SocketException or AuthenticationException
            || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            string cause = exception is OperationCanceledException ? "timed out" : exception.Message.TrimEnd('.');
            return new StepResult(StepStatus.Blocked, $"member {member.Value} does not answer at {name}: {cause}. Start it there with Join");
        }
    }

    /// <summary>Null when the member does not answer within an election timeout.</summary>
    public async Task<MembershipView?> ViewOfAsync(MemberId member, CancellationToken cancellationToken)
    {
        using Deadline limit = options.Clock.Limit(options.ElectionTimeoutMs, cancellationToken);
        try
        {
            return MembershipCalls.ReadView(await host.CallAsync(member, MembershipCalls.ViewRequest, limit.Token).ConfigureAwait(false));
        }
        catch (Exception exception) when (exception is RefusedException
            || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>Probes the members that a change adds or makes voters.</summary>
    /// <exception cref="RefusedException">One of them must not be added.</exception>
    public async Task<MembershipChecks> ChecksForAsync(ConfigurationChange change, CancellationToken cancellationToken)
    {
        List<MemberId> reachable = [];
        List<MemberId> loading = [];
        foreach ((ConfigurationOperation operation, MemberId member) in change.Operations)
        {
            if (operation is ConfigurationOperation.AddVoter or ConfigurationOperation.AddLearner
                && !host.Status.Configuration.Contains(member)
                && change.Addresses.TryGetValue(member, out string? text)
                && PeerAddresses.Parse(text) is { } address)
            {
                switch (await WhyNotAddAsync(member, address, cancellationToken).ConfigureAwait(false))
                {
                    case null:
                        reachable.Add(member);
                        break;
                    case { Status: StepStatus.Refused } refused:
                        throw new RefusedException(RefusalReason.ConfigurationInvalid, refused.Detail);
                }
            }
            else if (operation == ConfigurationOperation.Promote && await IsLoadingAsync(member, cancellationToken).ConfigureAwait(false))
            {
                loading.Add(member);
            }
        }

        return new MembershipChecks(reachable, loading);
    }

    private async Task<Newcomer?> AskNewcomerAsync(MemberId member, DnsEndPoint address, CancellationToken cancellationToken)
    {
        using PeerConnection connection = await dialer.DialAsync(member, address, ConnectionPurpose.Newcomer, cancellationToken).ConfigureAwait(false);
        return Newcomer.Read(await ClusterQuery.ReadAsync(connection.Stream, address, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>
    /// True when a learner says for an election timeout that it has not applied what is committed now. One that does not answer is
    /// judged by its log alone.
    /// </summary>
    private async Task<bool> IsLoadingAsync(MemberId learner, CancellationToken cancellationToken)
    {
        long commitIndex = host.Status.CommitIndex;
        long deadlineNs = options.Clock.NowNs + (Math.Min(options.ElectionTimeoutMs, options.RequestTimeoutMs) * 1_000_000L);
        MembershipView? view;
        while ((view = await ViewOfAsync(learner, cancellationToken).ConfigureAwait(false)) is { } known && known.AppliedIndex < commitIndex)
        {
            if (options.Clock.NowNs >= deadlineNs)
            {
                return true;
            }

            await Pause.ForAsync(options.HeartbeatIntervalMs, cancellationToken).ConfigureAwait(false);
        }

        // A learner that was too busy to answer in time has not shown that it has caught up.
        return view is null && options.Clock.NowNs >= deadlineNs;
    }
}
