using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Server.Start;

/// <summary>The only voter of a cluster needs no other member, so its start waits until it leads. Until then it refuses calls that require a leader.</summary>
internal static class LoneVoter
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Returns at once for any other member. One that cannot lead or write must still come up, to say why, so the wait ends after a request timeout.</summary>
    public static async Task WaitAsync(ReplicaHost host, Task published, int requestTimeoutMs, CancellationToken cancellationToken)
    {
        long deadlineNs = host.Clock.NowNs + (requestTimeoutMs * 1_000_000L);
        while (host is { Failure: null, Status: { Trust: StateTrust.Trusted, Configuration.Voters: [var voter] } status } && voter == host.Id
            && !(status.Role == Role.Leader && published.IsCompleted)
            && host.Clock.NowNs < deadlineNs && !cancellationToken.IsCancellationRequested)
        {
            await Pause.ForAsync(PollInterval, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
