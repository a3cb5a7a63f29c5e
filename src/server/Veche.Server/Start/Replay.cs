using Veche.Hosting;
using Veche.Replica;

namespace Veche.Server.Start;

/// <summary>After a crash the store is back at its last flush. Clients are let in once it has caught up with what the member knows to be committed.</summary>
internal static class Replay
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>A member that cannot apply must still come up, to say why.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    public static async Task WaitAsync(ReplicaHost host)
    {
        long committed = host.Status.CommitIndex;
        long deadlineNs = host.Clock.NowNs + (MaxWait.Ticks * TimeSpan.NanosecondsPerTick);
        while (host is { Failure: null, Status: { Trust: StateTrust.Trusted } status } && status.AppliedIndex < committed && host.Clock.NowNs < deadlineNs)
        {
            await Pause.ForAsync(PollInterval).ConfigureAwait(false);
        }
    }
}
