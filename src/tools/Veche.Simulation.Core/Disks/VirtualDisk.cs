namespace Veche.Simulation.Disks;

/// <summary>
/// A disk with everything a disk may do: written and synced are two things, a crash comes in the middle of an operation, syncs fail, the disk
/// fills up, and what was durable changes. It is its own root directory.
/// </summary>
internal sealed class VirtualDisk : VirtualDirectory
{
    /// <summary>Directories whose names are not synced. A rename is atomic, so it puts its two directories into one group.</summary>
    private readonly List<List<VirtualDirectory>> _unsynced = [];

    private bool _hasCrashed;

    public VirtualFileSystem Files => field ??= new VirtualFileSystem(this);

    public Stack<byte[]> SpareSectors { get; } = new();

    /// <summary>Operations until the power goes; -1 while it stays.</summary>
    public int OperationsUntilCrash { get; set; } = -1;

    /// <summary>Operations from the next time that a file gets another name until the power goes; -1 while it stays.</summary>
    public int OperationsFromNamingUntilCrash { get; set; } = -1;

    /// <summary>So many renames pass before that count begins.</summary>
    public int NamingsToPass { get; set; }

    /// <summary>When set, the next sync fails, and what was to be synced may or may not be durable.</summary>
    public bool NextSyncFails { get; set; }

    public long FreeBytes { get; set; } = 1L << 40;

    /// <summary>Less is free than the log keeps in reserve.</summary>
    public bool IsFull => FreeBytes < 16 << 20;

    /// <summary>The machine loses power: of what was not synced, that remains which the plan and chance leave.</summary>
    public void Crash(CrashPlan plan, SimulationRandom random)
    {
        ProcessEnded();

        // Names are metadata: the disk's journal kept all changes of a directory, or none.
        foreach (List<VirtualDirectory> group in _unsynced)
        {
            bool isKept = random.Chance(0.5);
            group.ForEach(directory => directory.Settle(isKept));
        }

        _unsynced.Clear();
        foreach (FileContent content in AllFiles.Where(static content => content.HasUnsynced))
        {
            content.Crash(plan, random);
        }
    }

    /// <summary>The process ends, the machine does not: what was written is there for the next process, synced or not.</summary>
    public void ProcessEnded()
    {
        CancelCrash();
        NextSyncFails = false;
    }

    public void CancelCrash()
    {
        _hasCrashed = false;
        OperationsUntilCrash = -1;
        OperationsFromNamingUntilCrash = -1;
        NamingsToPass = 0;
    }

    /// <summary>A durable copy of the files as they read now.</summary>
    public VirtualDisk Clone()
    {
        var copy = new VirtualDisk();
        copy.AddCopyOf(this);
        return copy;
    }

    public void NamesChanged(params VirtualDirectory[] directories)
    {
        List<List<VirtualDirectory>> joined = _unsynced.FindAll(group => group.Exists(directory => Array.IndexOf(directories, directory) >= 0));
        _unsynced.RemoveAll(joined.Contains);
        _unsynced.Add([.. joined.SelectMany(static group => group).Union(directories)]);
    }

    public void SyncNames(VirtualDirectory directory)
    {
        if (_unsynced.Find(group => group.Contains(directory)) is { } synced)
        {
            _unsynced.Remove(synced);
            synced.ForEach(static one => one.Settle(isKept: true));
        }
    }

    /// <summary>Before each change. After a crash no change succeeds, so a <c>finally</c> cannot clean up.</summary>
    public void Operate()
    {
        _hasCrashed |= OperationsUntilCrash >= 0 && OperationsUntilCrash-- == 0;
        if (_hasCrashed)
        {
            throw new CrashException();
        }
    }

    public void Take(long bytes)
    {
        if (bytes > FreeBytes)
        {
            throw new IOException("No space left on device");
        }

        FreeBytes -= bytes;
    }
}
