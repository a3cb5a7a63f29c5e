using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>A standby tells its source where it is. The source gives way to whatever is promoted there, so a clone must not take that place.</summary>
internal sealed partial class StandbyDriver
{
    /// <summary>The members of a clone publish their URLs one by one once they have a leader, which would pass for one move after another.</summary>
    private const long PublicationMs = 5000;

    private long? _firstHeardMs;
    private long _attachDueMs = long.MinValue;
    private string? _attachProblem;

    /// <summary>Why the source would not find this standby, as of its last answer; null when it would.</summary>
    internal string? StaleRegistration { get; private set; }

    private IEnumerable<StandbyStep> Register(StandbyState state, SourceReport report)
    {
        _firstHeardMs ??= options.NowMs();
        var self = new RemoteCluster(options.Self()) { Divergence = _divergence ?? state.Source.Divergence };
        if (self.Divergence.Length == 0 && _needs != Proof.None && !report.State.Standbys.Contains(self))
        {
            self.Divergence = RelatedClusters.NotCompared;
        }

        string? taken = StaleRegistration = Registrations.WhyTaken(report, self);
        if (taken is not null || report.State.Standbys.Contains(self))
        {
            _attachProblem = taken;
            yield break;
        }

        bool dropsEndpoint = Registrations.Of(report, self)?.Endpoints.Except(self.Endpoints).Any() == true;
        if (options.NowMs() < _attachDueMs || (dropsEndpoint && options.NowMs() - _firstHeardMs < PublicationMs))
        {
            yield break;
        }

        var attach = new StandbyStep.Attach(state.Source, self);
        yield return attach;

        // The host cancels a call when the role changes. The next round then registers at once.
        _attachProblem = attach.Error is { } error && store.Standby.Generation == state.Generation ? $"cannot register with the source: {error}" : null;
        _attachDueMs = _attachProblem is null ? long.MinValue : options.NowMs() + options.PollIntervalMs;
    }
}
