using Veche.Api.Replication;
using Veche.Server.Standby;

namespace Veche.Proxy.Cutover;

/// <summary>
/// Ends a hold without the standby's help. etcd decides between the two: it grants the gateway's veto, a lease, only while it has no alarm, and the standby
/// looks for that lease after it has raised the alarm. So no attempt is both vetoed and promoted.
/// </summary>
internal sealed class HoldLimit(IGatewayLinks links, CutoverLog log, TimeProvider time)
{
    private (ulong FenceId, long Since, TimeSpan Limit)? _hold;
    private (ulong FenceId, ulong Attempt)? _veto;
    private ulong _attempt;
    private string? _problem;

    /// <summary>The time until a veto is due; infinite when none will be, or when it is due already.</summary>
    public TimeSpan UntilDue => Remaining is { Ticks: > 0 } remaining ? remaining : Timeout.InfiniteTimeSpan;

    private TimeSpan? Remaining => _hold is { } hold ? hold.Limit - time.GetElapsedTime(hold.Since) : null;

    /// <summary>Notes the standby's state. True when its attempt can no longer promote, and etcd has no alarm of it.</summary>
    public async Task<bool> IsOverAsync(StandbyState state, CancellationToken cancellationToken)
    {
        if (_veto is { } old && old.Attempt != state.Takeover?.Attempt
            && await TryAsync(() => links.RemoveVetoAsync(old.FenceId, cancellationToken)).ConfigureAwait(false))
        {
            _veto = null;
        }

        if (state.Takeover is not { } takeover || takeover.Attempt == _veto?.Attempt)
        {
            _hold = null;
            return state.Takeover is not null;
        }

        if (_hold is null || takeover.Attempt != _attempt)
        {
            _attempt = takeover.Attempt;
            _hold = state.FenceId == 0 ? null : (state.FenceId, time.GetTimestamp(), TimeSpan.FromMilliseconds(takeover.TimeoutMs) + GatewayRules.VetoDelay);
        }

        // The standby may have lost its link to etcd.
        return takeover.IsAborting && _hold is { } hold && await TryAsync(() => links.DisarmAsync(hold.FenceId, cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>True when the hold has lasted too long, and etcd has granted the veto.</summary>
    public async Task<bool> TryVetoAsync(CancellationToken cancellationToken)
    {
        if (_hold is not { } hold || Remaining > TimeSpan.Zero || !await TryAsync(() => links.VetoAsync(hold.FenceId, cancellationToken)).ConfigureAwait(false))
        {
            return false;
        }

        (_hold, _veto) = (null, (hold.FenceId, _attempt));
        return true;
    }

    private async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            await call().ConfigureAwait(false);
            _problem = null;
        }
        catch (SourceException exception)
        {
            if (Interlocked.Exchange(ref _problem, exception.Message) is null)
            {
                log.CannotEndAttempt(exception.Message);
            }
        }

        return _problem is null;
    }
}
