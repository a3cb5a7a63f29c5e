using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Disks;
using Veche.Simulation.Tracing;
using Veche.Simulation.Verdicts;

namespace Veche.Simulation.Members;

/// <summary>What follows when the thread of the log has done something.</summary>
internal sealed partial class Member
{
    public LogThread LogThread { get; }

    /// <summary>What its log durably holds.</summary>
    public DurableLog Durable => LogThread.Durable;

    private void OnLogDone(long job)
    {
        if (!LogThread.IsUnderWay(job))
        {
            return;
        }

        try
        {
            long lastWrite = LogThread.End();
            if (lastWrite > 0)
            {
                Step(new ReplicaInput.Persisted(lastWrite));
            }
            else
            {
                LogThread.Begin();
            }
        }
        catch (IOException exception)
        {
            LogThread.RememberInterrupted();
            Fail(exception.Message);
        }
        catch (CrashException)
        {
            LosePowerAtSwitch();
        }
    }

    protected override List<Entry>? Read(LogRead read)
    {
        List<Entry> entries = [];
        try
        {
            _log!.Read(read.FirstIndex, read.LastIndex, read.MaxBytes, entries);
        }
        catch (IOException exception)
        {
            Fail(exception.Message);
            return null;
        }

        return entries;
    }

    private bool PrepareNextSegment()
    {
        try
        {
            _log!.PrepareNextSegment();
            return true;
        }
        catch (IOException exception)
        {
            Fail(exception.Message);
            return false;
        }
    }

    private void LosePowerAtSwitch()
    {
        LogThread.LosesPowerAtSwitch = false;
        LogThread.RememberInterrupted();
        CloseParts();
        Disk.Crash(_plan.Crash, _random);
        State = MemberState.Down;
        _world.Count("power losses at a switch of segments");
        _world.Note(Number, "loses power while its log begins a segment", TraceKind.Stop, TraceRole.Down, Faults.FaultKind.PowerLossAtSwitch);
        _world.MemberStopped(this);
    }

    /// <summary>The process ends while its disk works: at some operation of what it has under way, or before the first.</summary>
    private void InterruptDisk()
    {
        // Most often between the write and its sync, where it hurts.
        Disk.OperationsUntilCrash = _random.Chance(0.5) ? 1 : _random.Below(8);
        try
        {
            LogThread.Interrupt();
            if (_savePending && _random.Chance(0.5))
            {
                SaveState();
            }

            if (_installing is { } point && _random.Chance(0.5))
            {
                using Stream image = _snapshots!.OpenRead(point.Position);
                _store!.Restore(image, point.Position);
            }
        }
        catch (CrashException)
        {
            // As intended: the operation it came in was not done, nor any after it.
        }
        catch (IOException)
        {
            // The disk was full, or failed, before the power went.
        }
    }
}
