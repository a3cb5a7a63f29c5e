using Veche.Log;
using Veche.Server.Start;

namespace Veche.Server;

/// <summary>
/// A disk quota that is used up. It does not show in what the disk has free. The store and the log wait for space by themselves; a member that has stopped
/// because another write hit the quota is started again once there is space, and goes on from its log.
/// </summary>
internal static class UsedUpQuota
{
    private const int RoomBytes = 16 << 20;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>True when a member has stopped itself, or could not start, because of one.</summary>
    /// <param name="reason">From <see cref="VecheServer.Failure"/>, or a <see cref="ServerStartException"/>.</param>
    public static bool IsReason(Exception reason)
    {
        for (Exception? cause = reason; cause is not null; cause = cause.InnerException)
        {
            if (Volume.IsOverQuota(cause) || (cause is IOException && cause.Message.Contains(" quota exceeded", StringComparison.Ordinal)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Ends when a member can write again.</summary>
    /// <param name="directory">Its data directory.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task WaitForRoomAsync(string directory, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Interval, TimeProvider.System);
        while (!HasRoom(directory))
        {
            await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Tries it: nobody can be asked.</summary>
    internal static bool HasRoom(string directory)
    {
        try
        {
            DataDirectory.TryWriting(directory, RoomBytes);
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
