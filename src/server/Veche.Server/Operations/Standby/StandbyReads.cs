using Veche.Server.Semantics;

namespace Veche.Server.Standby;

/// <summary>Stale and bounded reads at a standby. Their age and their bounds refer to the primary, not to the standby's own leader.</summary>
internal static class StandbyReads
{
    /// <summary>Returns the moment from before which the state lacks nothing, if that is known, and a warning for the client.</summary>
    /// <exception cref="Grpc.Core.RpcException">The state is not within the bounds, and does not get there in time.</exception>
    public static async Task<(long? AsOfNs, string? Warning)> AdmitAsync(MemberContext member, ReadConcern concern, CancellationToken cancellationToken)
    {
        StandbyMonitor standby = member.Standby;
        if (concern.Level == ReadLevel.Stale)
        {
            return (standby.AsOfNs(), standby.Status().WhyNotFollowing());
        }

        long askedNs = member.Clock.MarkNs();
        long deadlineMs = member.Clock.NowMs + ((concern.Degrades ? 1 : 2) * member.Options.ElectionTimeoutMs);
        for (long leftMs = 1; leftMs > 0; leftMs = deadlineMs - member.Clock.NowMs)
        {
            Task contacted = standby.Contacted;

            // Only a report that was asked for after this read shows how many revisions are missing.
            if ((concern.MaxRevisions is not { } maxRevisions || standby.AsOfNs(maxRevisions) >= askedNs)
                && (concern.MaxAgeMs is not { } maxAgeMs || standby.AsOfNs() >= askedNs - (maxAgeMs * 1_000_000)))
            {
                return (standby.AsOfNs(concern.MaxRevisions ?? 0), null);
            }

            await contacted.WithinAsync(TimeSpan.FromMilliseconds(leftMs), member.Clock.Time, cancellationToken).ConfigureAwait(false);
        }

        string how = $"this standby is not within {concern} of its source: {standby.Status().Lag.Describe()}";
        return concern.Degrades ? (standby.AsOfNs(), how) : throw Errors.BeyondBounds(how);
    }
}
