using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Simulation.Disks;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Members;

/// <summary>What follows when the thread of the log has done something.</summary>
internal sealed partial class MemberHost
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
            WatchSpace();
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

    private void Read(LogRead read)
    {
        List<Entry> entries = [];
        try
        {
            Log.Read(read.FirstIndex, read.LastIndex, read.MaxBytes, entries);
        }
        catch (IOException exception)
        {
            Fail(exception.Message);
            return;
        }

        Step(new ReplicaInput.LogReadDone(read, entries));
    }

    /// <summary>False when that has ended the process.</summary>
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
        Disk.Crash(Plan.Crash, Random);
        State = MemberState.Down;
        _world.Count("power losses at a switch of segments");
        _world.Note(Number, "loses power while its log begins a segment", TraceKind.Stop, TraceRole.Down, Faults.FaultKind.PowerLossAtSwitch);
        Cluster.Faults.Stopped(this);
    }

    /// <summary>The process ends while its disk works: at some operation of what it has under way, or before the first.</summary>
    private void InterruptDisk()
    {
        // Most often between the write and its sync, where it hurts.
        Disk.OperationsUntilCrash = Random.Chance(0.5) ? 1 : Random.Below(8);
        try
        {
            LogThread.Interrupt();
            if (_savePending && Random.Chance(0.5))
            {
                SaveState();
            }

            if (_installing is { } point && Random.Chance(0.5))
            {
                using Stream image = _snapshots!.OpenRead(point.Position);
                _state!.Restore(image, point.Position);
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

    private void SaveLineage(Lineage lineage)
    {
        try
        {
            LineageFile.Write(Disk, lineage);
        }
        catch (IOException exception)
        {
            _world.Note(Number, $"cannot save its lineage: {exception.Message}");
        }
    }
}
