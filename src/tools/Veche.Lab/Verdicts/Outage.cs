using Veche.Lab.Clients;

namespace Veche.Lab.Verdicts;

/// <summary>A time in which clients tried to write, and no write was acknowledged.</summary>
/// <param name="FromNs">When the first of these writes began.</param>
/// <param name="LengthMs">How long it lasted.</param>
/// <param name="HasEnded">False when no write was acknowledged after it, so that it may be longer.</param>
internal sealed record Outage(long FromNs, double LengthMs, bool HasEnded)
{
    /// <summary>A shorter wait is latency.</summary>
    public const int MinMs = 500;

    /// <summary>Writes before the first acknowledgement wait for the system's start. They count only from the script's first step on.</summary>
    internal static List<Outage> Of(Ledger ledger, long firstStepNs)
    {
        // A compare-and-set that finds another value is refused by a healthy system.
        Written[] writes = [.. ledger.Writes.Where(static write => write.Outcome != AnswerKind.Refused || write.Asked.Kind == RequestKind.Write)];
        List<Outage> outages = [];
        (long sinceNs, long startedNs, int next) = (0, long.MaxValue, 0);
        foreach (Written done in writes.Where(static write => write.IsAcknowledged).OrderBy(static write => write.EndNs))
        {
            long fromNs = Math.Max(sinceNs, Math.Min(done.CallNs, NextCallNs() ?? long.MaxValue));
            fromNs = done.CallNs < startedNs ? Math.Max(fromNs, firstStepNs) : fromNs;
            if (done.EndNs - fromNs >= MinMs * 1_000_000L)
            {
                outages.Add(new Outage(fromNs, (done.EndNs - fromNs) / 1e6, HasEnded: true));
            }

            (sinceNs, startedNs) = (done.EndNs, Math.Min(startedNs, done.EndNs));
        }

        if (NextCallNs() is { } callNs)
        {
            outages.Add(new Outage(callNs, (writes.Max(static write => write.EndNs) - callNs) / 1e6, HasEnded: false));
        }

        return outages;

        long? NextCallNs()
        {
            while (next < writes.Length && writes[next].CallNs < sinceNs)
            {
                next++;
            }

            return next < writes.Length ? writes[next].CallNs : null;
        }
    }
}
