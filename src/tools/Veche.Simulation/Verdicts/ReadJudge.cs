using Veche.Server.Semantics;

namespace Veche.Simulation.Verdicts;

/// <summary>What a read at one process must show, judged by what the cluster had really committed when its reads arrived.</summary>
internal sealed class ReadJudge
{
    private readonly List<(long LocalNs, long Committed)> _arrivals = [];

    /// <summary>The index that must be applied before a read that arrives now is served.</summary>
    public long RequiredIndex(ReadConcern concern, long localNs, long committed)
    {
        if (_arrivals.Count == 0 || _arrivals[^1].Committed != committed)
        {
            _arrivals.Add((localNs, committed));
        }

        long byAge = concern.MaxAgeMs is { } ms ? _arrivals.FindLast(arrival => localNs - arrival.LocalNs > ms * 1_000_000).Committed : 0;
        return concern.Level is ReadLevel.Linearizable or ReadLevel.Lease ? committed : Math.Max(byAge, (committed - concern.MaxRevisions) ?? 0);
    }
}
