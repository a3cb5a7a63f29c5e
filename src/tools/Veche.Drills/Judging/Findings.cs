using Veche.Checking.Histories;
using Veche.Checking.Models;

namespace Veche.Drills.Judging;

/// <summary>What each check has found. The history is not judged when another client has deleted the drill's keys.</summary>
internal sealed record Findings(
    Violation[] LostWrites, Violation[] PhantomWrites, Violation[] Differences, Violation[] StaleReads, Violation[] WrongEvents, Violation[] WrongAnswers,
    Violation[] Overlaps, HistoryVerdict? History)
{
    public IEnumerable<Violation> Violations => [.. LostWrites, .. PhantomWrites, .. Differences, .. StaleReads, .. WrongEvents, .. WrongAnswers, .. Overlaps];

    public static Findings Of(Evidence seen)
    {
        (Call Write, int[] At)[] lost = [.. StoreCheck.LostWrites(seen)];
        return new Findings(
            LostWrites: [.. lost.Select(one => Loss(seen, one.Write, one.At))],
            PhantomWrites: [.. StoreCheck.PhantomWrites(seen)],
            Differences: [.. StoreCheck.Differences(seen)],
            StaleReads: [.. OrderCheck.StaleReads(seen, lost.Select(static one => one.Write))],
            WrongEvents: [.. WatchCheck.WrongEvents(seen)],
            WrongAnswers: [.. AnswerCheck.WrongAnswers(seen), .. OrderCheck.WrongRevisions(seen), .. LeaseCheck.Violations(seen)],
            Overlaps: [.. LeaseCheck.Overlaps(seen)],
            History: seen.ForeignDeletions.Length > 0 ? null : CheckHistory(seen));
    }

    private static Violation Loss(Evidence seen, Call write, int[] at) =>
        new("lost write", $"{seen.NameOf(write.Member)} acknowledged {write.Key}, and it is gone at {string.Join(", ", at.Select(seen.NameOf))}", write.EndNs);

    private static HistoryVerdict CheckHistory(Evidence seen)
    {
        using var history = new MemoryStream();
        Recording.WriteHistory(history, seen.Recording.History());
        history.Position = 0;
        return HistoryChecker.Check(HistoryReader.Read(history), HistoryModel.CasRegister, seen.Settings.CheckLimits);
    }
}
