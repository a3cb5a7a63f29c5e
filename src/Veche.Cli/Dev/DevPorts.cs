using System.Net.NetworkInformation;
using Veche.Hosting;

namespace Veche.Cli.Dev;

/// <summary>
/// The system may have given a member's port to an outgoing connection of any program. That keeps it until a minute after its end (TIME_WAIT), and the user
/// has no listener to stop.
/// </summary>
internal static class DevPorts
{
    /// <summary>TIME_WAIT lasts 60 s on Linux.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(70);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Waits for ports that only connections hold. Returns why the members cannot listen; null when they can.</summary>
    public static async Task<string?> WaitAsync(IReadOnlyList<DevMember> members, TimeSpan maxWait, Action<string> tell, CancellationToken cancellationToken)
    {
        using Deadline limit = MemberClock.System.Limit(maxWait);
        bool hasTold = false;
        while (DevLayout.PortsInUse(members) is { Count: > 0 } taken)
        {
            int[] listening = [.. taken.Intersect(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(static listener => listener.Port))];
            if (listening.Length > 0)
            {
                return $"port {string.Join(", ", listening)} is in use; stop what listens there";
            }

            string held = $"port {string.Join(", ", taken)} is held by a connection, and nothing listens there";
            if (limit.IsCancellationRequested)
            {
                return $"{held}; try again later";
            }

            if (!hasTold)
            {
                hasTold = true;
                tell($"{held}; waiting up to {maxWait.TotalSeconds} s for it to be released");
            }

            await Pause.ForAsync(PollInterval, cancellationToken).ConfigureAwait(false);
        }

        return null;
    }
}
