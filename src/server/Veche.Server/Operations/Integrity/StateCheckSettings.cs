using Veche.Server.Options;

namespace Veche.Server.Integrity;

/// <summary>
/// What etcd's settings for its checks mean here, where the members' states are compared piece by piece, and all changes since the last time with each
/// piece.
/// </summary>
internal static class StateCheckSettings
{
    /// <summary>How often a leader has the states compared: as often as the most demanding of the settings asks for it; zero for never.</summary>
    public static TimeSpan StateCheckInterval(this ServerOptions options) =>
        ((TimeSpan[])[options.StateHashInterval, options.CorruptCheckTime, options.CompactHashCheckEnabled ? options.CompactHashCheckTime : TimeSpan.Zero])
        .Where(static interval => interval > TimeSpan.Zero)
        .DefaultIfEmpty(TimeSpan.Zero)
        .Min();
}
