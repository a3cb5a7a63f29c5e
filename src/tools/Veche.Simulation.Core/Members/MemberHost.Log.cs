using Veche.Log;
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

    public void WriteCommitHint() => TryWrite(() => CommitHint.Write(LogDisk, Opened.Incarnation.Value, Replica!.Applied));

    /// <summary>For a file that a member goes on without.</summary>
    public void TryWrite(Action write)
    {
        try
        {
            write();
        }
        catch (IOException exception)
        {
            _world.Note(Number, $"cannot write a file: {exception.Message}");
        }
    }

    /// <summary>Runs work on the directories. The power may go, or the process be killed, before any of its operations; the machine then restarts.</summary>
    /// <param name="what">For the counters.</param>
    /// <param name="work">Must not step.</param>
    /// <param name="crashShare">In place of the cluster's.</param>
    /// <returns>False after such a crash.</returns>
    public bool Survives(string what, Action work, double? crashShare = null)
    {
        DrawCrash(Cluster.Faults.IsOver ? 0 : crashShare ?? Cluster.CrashShare);
        try
        {
            work();
            return true;
        }
        catch (CrashException)
        {
            _world.Count($"{what} interrupted");
            _world.Note(Number, $"crashes during one of its {what}", TraceKind.Stop, TraceRole.Down);
            CloseParts();
            Disk.ProcessEnded();
            if (_startLuck.Chance(0.7))
            {
                Disk.Crash(Plan.Crash, _startLuck);
            }

            State = MemberState.Down;
            Cluster.Faults.Stopped(this);
            return false;
        }
        finally
        {
            Disk.CancelCrash();
        }
    }

    /// <summary>Often soon after a rename, since those decide what a restart finds.</summary>
    private void DrawCrash(double share)
    {
        if (_startLuck.Chance(share))
        {
            Disk.OperationsUntilCrash = _startLuck.Below(_startLuck.Pick([8, 32, 64, 160]));
        }
        else if (_startLuck.Chance(2 * share))
        {
            Disk.NamingsToPass = _startLuck.Below(10);
            Disk.OperationsFromNamingUntilCrash = _startLuck.Below(3);
        }
    }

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

    private void SaveLineage(Lineage lineage) => TryWrite(() => LineageFile.Write(LogDisk, lineage));
}
