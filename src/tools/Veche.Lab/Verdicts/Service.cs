using Veche.Lab.Clients;

namespace Veche.Lab.Verdicts;

/// <summary>How writes got on while something was broken.</summary>
/// <param name="LongestPauseMs">Longest time in which no client was told of a successful write.</param>
/// <param name="FailoverMs">From the fault to the answer of the first write that was begun after it and not lost; null when there was none.</param>
/// <param name="AloneMs">How long after the fault clients beside the leader of that time were still told of success.</param>
/// <param name="OthersMs">How long after the fault the others were.</param>
internal sealed record Service(double LongestPauseMs, double? FailoverMs, double AloneMs, double OthersMs)
{
    internal static Service Of(Ledger ledger, FinalState end, long faultNs, long untilNs, int siteOfLeader)
    {
        List<Written> done = [.. ledger.Writes
            .Where(written => written.IsAcknowledged && written.Asked.Origin != Origin.Script && written.EndNs <= untilNs)
            .OrderBy(static written => written.EndNs)];

        // Until then the system had not begun to serve.
        long fromNs = done.Count > 0 ? done[0].EndNs : 0;
        long pauseNs = 0;
        long lastNs = fromNs;
        foreach (Written written in done.Where(written => written.EndNs > fromNs))
        {
            pauseNs = Math.Max(pauseNs, written.EndNs - lastNs);
            lastNs = written.EndNs;
        }

        return new Service(
            Math.Max(pauseNs, untilNs - lastNs) / 1e6,
            done.Find(written => written.CallNs >= faultNs && end.Of(written) != Fate.Gone) is { } first ? (first.EndNs - faultNs) / 1e6 : null,
            LastMs(written => written.Client == siteOfLeader),
            LastMs(written => written.Client != siteOfLeader));

        double LastMs(Func<Written, bool> counts) =>
            done.FindLast(written => written.CallNs >= faultNs && counts(written)) is { } last ? (last.EndNs - faultNs) / 1e6 : 0;
    }
}
