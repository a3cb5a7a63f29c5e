using Veche.Hosting.Threads;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Periodic checks of deadlines, free disk space and the log's integrity. They run less often when the member is idle.</summary>
public sealed partial class ReplicaHost
{
    private readonly Lock _sweeping = new();
    private long _lastIndexSwept;
    private long _appliedIndexSwept;

    /// <summary>Times the gap to the next sweep, which shows a stall between the steps of other threads. Null at rest.</summary>
    private StallWatch? _sweepGap;

    private bool SomebodyWaits => _reads.AnyWaiting || _calls.AnyWaiting || _commands.AnyWaiting;

    private void Sweep()
    {
        // A request can set the timer again while a slow sweep still runs.
        using Lock.Scope alone = _sweeping.EnterScope();
        _sweepGap?.End();
        _sweepGap = null;
        _space.Sweep();
        _scrubber.Sweep();
        if (_status.Current.AppliedIndex is var applied && applied != _appliedIndexSwept)
        {
            _appliedIndexSwept = applied;
            _logThread.NoteApplied(applied);
        }

        _commands.Sweep(_status.Current.LeaderlessSinceNs);
        long nowNs = Clock.NowNs - CommandLedger.RefusalGraceNs;
        _reads.Sweep(nowNs, knowsLeader: !_status.Current.Leader.IsNone);
        _calls.Sweep(nowNs);
        Roster.Sweep(_removal);
        Activator?.Sweep();
        _failures?.Sweep();
        _agreement?.Sweep();
        if (_agreement?.IsRecordDue == true)
        {
            _state.Record();
        }

        ArmSweeper();
    }

    private void ArmSweeper()
    {
        long lastIndex = _status.Current.LastIndex;
        if (lastIndex != _lastIndexSwept || _space.IsShort || SomebodyWaits)
        {
            _lastIndexSwept = lastIndex;

            // A test's clock jumps.
            StallWatch? gap = Clock.IsSystem ? new StallWatch(Clock, _log) : null;
            gap?.Begin(StallCause.Scheduling);
            _sweepGap = gap;
            _sweeps.Often();
            return;
        }

        // In this order: who begins to wait from here on sees that sweeps are rare, and who began before is seen.
        _sweeps.Seldom();
        if (SomebodyWaits)
        {
            _sweeps.Soon();
        }
    }
}
