using Veche.Hosting.Peers;
using Veche.Raft;

namespace Veche.Hosting;

/// <summary>
/// A leader stops sending to a member that it removes, so that member only sees that it has no leader. It then asks the others whether it is still one of
/// them. This also works for a member that was down when it was removed.
/// </summary>
internal sealed class RemovalWatch(IReplicaHost host, ReplicaHostOptions options, MemberProbes probes, Lifetime life, Action<PeerRefusal> removed)
{
    private long _askedAtNs = MonotonicClock.Read();

    /// <summary>Called by the sweep alone.</summary>
    public void Sweep()
    {
        long nowNs = MonotonicClock.Read();
        if (host.Status is { MemberAtIndex: { } memberAtIndex } status && life.Failure is null && nowNs - _askedAtNs >= options.ElectionTimeoutMs * 1_000_000L)
        {
            _askedAtNs = nowNs;
            foreach (MemberId other in status.Configuration.AllMembers.Union(options.InitialMembers.Keys).Where(other => other != host.Id))
            {
                _ = AskAsync(other, memberAtIndex);
            }
        }
    }

    private async Task AskAsync(MemberId other, long memberAtIndex)
    {
        // A member that is further behind may just not know yet that this one was added.
        if (await probes.ViewOfAsync(other, CancellationToken.None).ConfigureAwait(false) is { ExcludesCaller: true } view && view.CommitIndex > memberAtIndex)
        {
            removed(new PeerRefusal(PeerVerdict.Removed, other, $"member {other.Value}").WithHistory(view.History));
        }
    }
}
