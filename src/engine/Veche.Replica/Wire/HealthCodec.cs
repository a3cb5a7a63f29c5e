using Veche.Replica.Health;

namespace Veche.Replica.Wire;

/// <summary>A <see cref="HealthReport"/> as bytes.</summary>
internal static class HealthCodec
{
    /// <summary>A day. Sums of such times cannot overflow.</summary>
    private const long MaxDurationNs = 86_400_000_000_000;

    public static void Write(WireWriter writer, HealthReport report)
    {
        writer.Int64(report.SentNs);
        writer.Int64(report.EchoNs);
        writer.Int64(report.HeldNs);
        writer.Int64(report.DiskNs);
        writer.Int64(report.ApplyNs);
        writer.Int64(report.PauseNs);
        writer.Int64(report.RoundTripNs);
        writer.Int64(report.Delays);
        writer.Int64(report.NearVoters);
        writer.Int64(report.ReachedVoters);
        writer.Int64(report.AppliedIndex);
        writer.Flag(report.ReachesLeader);
        writer.Flag(report.IsDiskIdle);
    }

    public static HealthReport Read(ref WireReader reader) => new()
    {
        SentNs = reader.Int64(),
        EchoNs = reader.Int64(),
        HeldNs = reader.Natural(),
        DiskNs = Math.Min(reader.Natural(), MaxDurationNs),
        ApplyNs = Math.Min(reader.Natural(), MaxDurationNs),
        PauseNs = reader.Natural(),
        RoundTripNs = reader.Natural(),
        Delays = reader.Natural(),
        NearVoters = reader.Natural(),
        ReachedVoters = reader.Natural(),
        AppliedIndex = reader.Natural(),
        ReachesLeader = reader.Flag(),
        IsDiskIdle = reader.Flag(),
    };
}
