using System.Diagnostics;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Dashboard;

namespace Veche.Server.Membership;

/// <summary>
/// Asks each member that is connected, every few seconds, for a sign of life, and measures how long the answer took: the way there and back, and how busy
/// the other is. And with the same clock, so that a member at rest wakes up no more often, it takes a sample of this one.
/// </summary>
internal sealed class RoundTrips(MemberContext member, MemberSamples samples, ClusterVersion versions) : IAsyncDisposable
{
    /// <summary>First byte of a call between members that wants a sign of life; the answer is the member's version.</summary>
    public const byte CallKind = 90;

    /// <summary>etcd's.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private Task _asking = Task.CompletedTask;

    public void Start() => _asking = Task.Run(AskAsync);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _asking.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task AskAsync()
    {
        using var timer = new PeriodicTimer(Interval, member.Clock.Time);
        Task measuring = Task.CompletedTask;
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
            {
                samples.Take();

                // The last other member may have been removed.
                versions.ShareLimit();
                if (measuring.IsCompleted)
                {
                    // One that does not answer for long holds up the next question, and not the next sample.
                    await measuring.ConfigureAwait(false);
                    Configuration configuration = member.Host.Status.Configuration;
                    measuring = Task.WhenAll(configuration.Voters.Concat(configuration.Learners)
                        .Where(other => other != member.Identity.Self)
                        .Select(MeasureAsync));
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }

        await measuring.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task MeasureAsync(MemberId other)
    {
        long started = Stopwatch.GetTimestamp();
        try
        {
            await versions.AskAsync(other, _stop.Token).ConfigureAwait(false);
            member.Meters.RoundTrip.WithLabels(other.ToString()).Observe(Stopwatch.GetElapsedTime(started).TotalSeconds);
        }
        catch (RefusedException)
        {
            // Not connected, or it did not answer: other metrics say so.
        }
    }
}
