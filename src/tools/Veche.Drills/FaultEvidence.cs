namespace Veche.Drills;

/// <summary>A command can exit with status 0 and do nothing. A fault counts only when the member shows it.</summary>
internal static class FaultEvidence
{
    /// <summary>Null when the member showed the fault between the two times; otherwise what it did instead.</summary>
    public static string? Missing(Recording recording, Fault fault, int member, long fromNs, long toNs)
    {
        Sample[] before = [.. recording.Samples.Where(sample => sample.TimeNs < fromNs)];
        Sample[] during = [.. recording.Samples.Where(sample => sample.Member == member && sample.TimeNs >= fromNs && sample.TimeNs <= toNs)];
        bool keptLeading = before.LastOrDefault(sample => sample.Member == member) is { State: MemberState.Leader } led
            && recording.Samples.All(sample => sample.Term <= led.Term);

        // One probe without an answer can be chance.
        return fault switch
        {
            Fault.Slow => IsSlow(recording, member, fromNs, toNs) ? null : "answered about as fast as before, or as the others",
            Fault.Kill or Fault.Freeze when during.Count(static sample => sample.State == MemberState.Silent) < 2 => "kept answering",
            Fault.Cut when during is not [.., { State: <= MemberState.Leaderless }, { State: <= MemberState.Leaderless }] => "still had a leader",
            _ => keptLeading ? "stayed the leader" : null,
        };
    }

    /// <summary>For faults that the operator causes by hand: a new term, or a member that went away or slowed down for some seconds.</summary>
    public static bool ShowsAny(Recording recording, long fromNs, long toNs)
    {
        const long WindowNs = 5_000_000_000;
        Sample[] during = [.. recording.Samples.Where(sample => sample.TimeNs >= fromNs && sample.TimeNs <= toNs)];
        long stepNs = Math.Max(WindowNs, (toNs - fromNs) / 20);
        return during.Where(static sample => sample.State == MemberState.Leader).DistinctBy(static sample => sample.Term).Count() > 1
            || during.GroupBy(static sample => sample.Member).Any(samples =>
                samples.SkipWhile(IsAway).Count(IsAway) >= 2
                || Enumerable.Range(0, (int)((toNs - fromNs) / stepNs))
                    .Any(i => IsSlow(recording, samples.Key, fromNs + (i * stepNs), fromNs + ((i + 1) * stepNs))));
    }

    private static bool IsAway(Sample sample) => sample.State <= MemberState.Leaderless;

    private static bool IsSlow(Recording recording, int member, long fromNs, long toNs)
    {
        double? MeanMs(Func<Call, bool> counts) => recording.Calls.Where(counts).Average(static call => (double?)(call.EndNs - call.StartNs) / 1e6);
        bool IsDuring(Call call) => call.StartNs >= fromNs && call.StartNs <= toNs;
        double usual = Math.Max(
            MeanMs(call => call.Member == member && call.EndNs < fromNs) ?? 0, MeanMs(call => call.Member != member && IsDuring(call)) ?? 0);
        return MeanMs(call => call.Member == member && IsDuring(call)) > (2 * usual) + 20;
    }
}
