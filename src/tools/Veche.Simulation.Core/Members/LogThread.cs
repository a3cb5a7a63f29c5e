using Veche.Log;
using Veche.Raft;
using Veche.Simulation.Disks;

namespace Veche.Simulation.Members;

/// <summary>
/// The thread of a member's log, as a server has it: everything that has gathered goes out in one write and one sync. It outlives the member's processes, and
/// remembers what the disk holds for certain, by which the member is judged.
/// </summary>
internal sealed class LogThread(SimulatedWorld world, MemberHost member, SimulationRandom random)
{
    private readonly List<Work> _work = [];

    /// <summary>What the disk is doing.</summary>
    private readonly List<Work> _job = [];

    /// <summary>Writes that a crash interrupted: any number of the first of them may be durable.</summary>
    private readonly List<LogWrite> _interrupted = [];

    private WriteAheadLog? _log;
    private long _syncUs;
    private long _jobs;
    private long _doneAtNs;

    /// <summary>One thing to do with the log.</summary>
    private readonly record struct Work(LogWrite? Write = null, SnapshotPoint? Compact = null);

    /// <summary>What the log durably holds.</summary>
    public DurableLog Durable { get; private set; } = new();

    /// <summary>True while the disk has something to do.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>Each sync takes this much longer.</summary>
    public long ExtraSyncNs { get; set; }

    /// <summary>It does nothing until the host ends this.</summary>
    public bool WaitsForSpace { get; set; }

    /// <summary>When what the disk is doing was begun.</summary>
    public long BusySinceNs { get; private set; }

    /// <summary>The power goes when the log begins its next segment, or soon after.</summary>
    public bool LosesPowerAtSwitch { get; set; }

    /// <summary>A process has opened the log.</summary>
    /// <param name="log">The log.</param>
    /// <param name="syncUs">How long a sync takes at most, when nothing is wrong with the disk.</param>
    public void Open(WriteAheadLog log, long syncUs)
    {
        _log = log;
        _syncUs = syncUs;
    }

    /// <summary>The process has ended.</summary>
    public void Close()
    {
        _log = null;
        _work.Clear();
        WaitsForSpace = false;
        _job.Clear();
        IsBusy = false;
    }

    /// <summary>What was found in the log is durable.</summary>
    public void Adopt(RaftStart start) => Durable.Adopt(start);

    /// <summary>Compares a log that opens with what was durable and, of the writes that were interrupted, a prefix.</summary>
    /// <returns>What it lacks; null when it has everything.</returns>
    public string? Missing(RaftStart start)
    {
        string? first = null;
        for (int written = 0; written <= _interrupted.Count; written++)
        {
            if (written > 0)
            {
                Durable.Take(_interrupted[written - 1]);
            }

            if (Durable.Difference(start) is not { } difference)
            {
                _interrupted.Clear();
                return null;
            }

            first ??= difference;
        }

        return first;
    }

    /// <summary>The log is given up.</summary>
    /// <returns>What it durably held.</returns>
    public DurableLog GiveUp()
    {
        DurableLog held = Durable;
        Durable = new DurableLog();
        _interrupted.Clear();
        return held;
    }

    /// <summary>Has a write made durable, after what came before it. <see cref="Begin"/> sees to it.</summary>
    public void Write(LogWrite write) => _work.Add(new Work(Write: write));

    /// <summary>Has the entries through a point dropped.</summary>
    public void Compact(SnapshotPoint point) => _work.Add(new Work(Compact: point));

    /// <summary>Gives the disk what has gathered, unless it is still busy.</summary>
    public void Begin()
    {
        if (IsBusy || WaitsForSpace || _work.Count == 0 || !member.IsRunning)
        {
            return;
        }

        IsBusy = true;
        BusySinceNs = world.NowNs;
        _job.AddRange(_work);
        _work.Clear();
        _doneAtNs = world.NowNs + ExtraSyncNs + member.Cluster.Faults.SyncTimeNs(member, (_syncUs * 500) + random.Exponential(_syncUs * 500));
        world.Queue.Add(_doneAtNs, EventKind.LogDone, member.Number, member.Incarnation, ++_jobs, null);
    }

    /// <summary>The disk stalls no longer: what it has under way ends now, and not when the stall would have.</summary>
    public void EndStall()
    {
        if (IsBusy)
        {
            world.Queue.Add(world.NowNs + (_syncUs * 1000), EventKind.LogDone, member.Number, member.Incarnation, _jobs, null);
            if (_doneAtNs > world.NowNs + (world.RecoveryMs * 1_000_000L))
            {
                world.Count("stalled syncs that would outlast the healing");
            }
        }
    }

    /// <summary>True for what the disk is doing; false for what ended before, with a stall.</summary>
    public bool IsUnderWay(long job) => IsBusy && job == _jobs;

    /// <summary>The disk has done what it was given.</summary>
    /// <returns>The last write that is durable now; 0 when there was none.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="CrashException">The power went in the middle.</exception>
    public long End()
    {
        long lastWrite = DoWhilePowerLasts();
        foreach (Work work in _job)
        {
            if (work.Write is { } write)
            {
                Durable.Take(write);
            }
            else if (work.Compact!.Position is var position && position.Index > Durable.Base.Index)
            {
                Durable.Compact(position);
                member.Application.Compacted(position);
            }
        }

        _job.Clear();
        IsBusy = false;
        return lastWrite;
    }

    /// <summary>The process ends while the disk works, if it does: some of it may be done.</summary>
    public void Interrupt()
    {
        if (IsBusy)
        {
            RememberInterrupted();
            Do();
        }
    }

    /// <summary>What the disk was doing may be durable, or not.</summary>
    public void RememberInterrupted() => _interrupted.AddRange(_job.Select(static work => work.Write).OfType<LogWrite>());

    private long DoWhilePowerLasts()
    {
        // Most often when nothing is left in the files before the one that begins: what they repeat is then in its head alone.
        if (!LosesPowerAtSwitch || (_log!.Base != _log.Last && !random.Chance(0.02)))
        {
            return Do();
        }

        // A name and what else changes in the directory take up to three operations, and a head and what follows it two more.
        member.Disk.OperationsFromNamingUntilCrash = random.Chance(0.5) ? random.Between(2, 5) : random.Below(8);
        long lastWrite = Do();
        member.Disk.OperationsFromNamingUntilCrash = -1;
        return member.Disk.OperationsUntilCrash < 0 ? lastWrite : throw new CrashException();
    }

    /// <summary>What has to wait for space leaves the job, and is the first of the next.</summary>
    private long Do()
    {
        List<Work> writes = _job.FindAll(static work => work.Write is not null);
        List<Work> compactions = _job.FindAll(static work => work.Write is null);
        int written = writes.TakeWhile(work => member.Space!.Admits(work.Write!) && Fits(() => _log!.Write(work.Write!))).Count();
        if (written > 0)
        {
            _log!.Sync();
        }

        int compacted = compactions.TakeWhile(work => written == writes.Count && Fits(() => _log!.Compact(work.Compact!.Position, work.Compact.Configuration))).Count();
        if (written + compacted < _job.Count)
        {
            world.Count("logs that waited for space");
            WaitsForSpace = member.Space!.MustWait;
            _work.InsertRange(0, [.. writes[written..], .. compactions[compacted..]]);
            _job.Clear();
            _job.AddRange([.. writes[..written], .. compactions[..compacted]]);
        }

        _log!.PrepareNextSegment();
        return written > 0 ? writes[written - 1].Write!.WriteId : 0;
    }

    private bool Fits(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (LogFullException)
        {
            member.Space!.LogFull();
            return false;
        }
    }
}
