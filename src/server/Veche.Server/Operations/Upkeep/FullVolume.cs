using Veche.Hosting;
using Veche.Replica;
using Veche.Server.Options;
using Veche.Server.Start;

namespace Veche.Server;

/// <summary>
/// A restart on a full volume. Opening the store and the log writes a few small files, so a member cannot start with no space at all. It has lost nothing,
/// and its process should wait for space and start it again.
/// </summary>
internal static class FullVolume
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>True when a member has run with these directories before. A first start on a full volume is a wrong setting, and nothing to wait for.</summary>
    public static bool HasData(ServerOptions options) =>
        !options.Memory && Directory.Exists(DataDirectory.LogOf(options)) && File.Exists(DataDirectory.IdentityIn(options.DataDirectory));

    /// <summary>True when a member could not start because a volume is full or a disk quota is used up.</summary>
    public static bool PreventedStart(Exception reason) => reason is ServerStartException && OutOfSpace.IsCauseOf(reason);

    /// <summary>Ends when both the data directory and the log's directory can be written, after a second at the earliest.</summary>
    /// <param name="options">The member's settings.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task WaitForSpaceAsync(ServerOptions options, CancellationToken cancellationToken)
    {
        // A start may need more than is tested here, to install a snapshot. Without the pause it would be repeated in a tight loop.
        await Pause.ForAsync(Interval, cancellationToken).ConfigureAwait(false);
        await UsedUpQuota.WaitForRoomAsync(options.DataDirectory, cancellationToken).ConfigureAwait(false);
        if (DataDirectory.LogOf(options) is var log && Directory.Exists(log))
        {
            await UsedUpQuota.WaitForRoomAsync(log, cancellationToken).ConfigureAwait(false);
        }
    }
}
