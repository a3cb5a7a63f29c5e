using Veche.Log;

namespace Veche.Server.Start;

/// <summary>
/// What a member keeps free, and how much its log takes, by the size of the volume. The usual sizes would leave nothing of a volume of 200 MB for data.
/// </summary>
/// <param name="MinFreeBytes">With less free, writes are refused.</param>
/// <param name="LogSegmentBytes">Size of a piece of the log; there are always two.</param>
/// <param name="SnapshotBytes">So much of the log is kept before it is shortened.</param>
internal sealed record VolumeLimits(long MinFreeBytes, long LogSegmentBytes, long SnapshotBytes)
{
    private const int Mib = 1 << 20;
    private const int MinLogSegmentBytes = 4 * Mib;

    public static VolumeLimits Usual { get; } = new(128 * Mib, 64 * Mib, 64 * Mib);

    /// <summary>For the volume that a directory is on.</summary>
    /// <exception cref="IOException">It cannot be asked.</exception>
    public static VolumeLimits Of(string directory)
    {
        VolumeLimits limits = OfVolume(Volume.TotalBytes(directory));

        // Set by eng/build/Test.targets: test processes start hundreds of members, and each fills two segments with zeros.
        bool small = AppContext.TryGetSwitch("Veche.Server.SmallLogSegments", out bool isSet) && isSet;
        return small ? limits with { LogSegmentBytes = MinLogSegmentBytes } : limits;
    }

    public static VolumeLimits OfVolume(long totalBytes) => new(
        Math.Min(Usual.MinFreeBytes, totalBytes / 3),
        Math.Clamp(totalBytes / 16 / Mib * Mib, MinLogSegmentBytes, Usual.LogSegmentBytes),
        Math.Clamp(totalBytes / 8 / Mib * Mib, 4 * Mib, Usual.SnapshotBytes));
}
