namespace Veche.Archive;

/// <summary>A member's log, as far as its archive is concerned.</summary>
/// <param name="Leads">It leads, and has applied an entry of its own term: so it holds everything that was ever committed.</param>
/// <param name="FirstIndex">First index in the log.</param>
/// <param name="AppliedIndex">Last index that is applied.</param>
/// <param name="LastIndex">Last index in the log.</param>
/// <param name="NowMs">Now, on a clock that only goes forward.</param>
/// <param name="WallMs">Now, in milliseconds since 1970.</param>
/// <param name="Stops">The member stops, and writes what is missing without waiting for others to do it.</param>
internal readonly record struct LogView(bool Leads, long FirstIndex, long AppliedIndex, long LastIndex, long NowMs, long WallMs, bool Stops = false);

/// <summary>What to do next for an archive.</summary>
internal abstract record ArchiveStep
{
    private ArchiveStep()
    {
    }

    /// <summary>Nothing, for now.</summary>
    public sealed record Wait : ArchiveStep;

    /// <summary>Look whether the archive ends with what the log has there, and tell <see cref="ArchivePlan.Compared"/>.</summary>
    /// <param name="End">The object that it ends with.</param>
    public sealed record Compare(ArchiveName End) : ArchiveStep;

    /// <summary>Write entries.</summary>
    /// <param name="Stretch">Where.</param>
    /// <param name="First">Index of the first.</param>
    public sealed record Append(string Stretch, long First) : ArchiveStep;

    /// <summary>Write the whole state into a stretch that goes on.</summary>
    /// <param name="Stretch">Where.</param>
    public sealed record AddBase(string Stretch) : ArchiveStep;

    /// <summary>Begin a stretch with the whole state.</summary>
    /// <param name="Lost">Indexes that no state in between can be restored from, of a log that goes on; null when there is no archive yet,
    /// or it is of another log.</param>
    public sealed record Begin((long First, long Last)? Lost) : ArchiveStep;
}

/// <summary>
/// Decides what a member writes into the archive next. Every member has the same rules and knows of the others only what is in the archive. The leader writes;
/// the others see to it when it does not, so neither a leader without a way to the storage nor one that lacks entries makes a gap while another member has
/// them. Who writes what somebody else has written too does no harm: committed entries are the same everywhere, and names tell writers apart.
/// </summary>
internal sealed class ArchivePlan(ArchivePolicy policy, ulong writer)
{
    /// <summary>Others get so many times the patience before a gap is made.</summary>
    private const int BeforeGap = 2;

    private static readonly ArchiveStep.Wait Nothing = new();

    private ArchiveName? _end;
    private string? _ownStretch;
    private string? _otherStretch;
    private long? _behindSinceMs;

    /// <summary>The applied index when this member last took over from the leader.</summary>
    private long _backlogThrough;
    private ArchiveName? _compared;

    /// <inheritdoc cref="ArchiveName.Writer"/>
    public ulong Writer => writer;

    /// <summary>The bases in the archive and the segment that it ends with, as far as this member knows.</summary>
    public ArchiveCatalog Catalog { get; private set; } = new();

    /// <summary>Through here the archive is known to hold this member's log. 0 when that is not known.</summary>
    public long ArchivedThrough => Catalog.Latest?.End is { } end && end.Stretch == _ownStretch ? end.Last.Index : 0;

    /// <summary>The same without the comparison, which a follower makes only when it is ahead. 0 when the archive is known to be of another log.</summary>
    public long ListedThrough => Catalog.Latest?.End is { } end && end.Stretch != _otherStretch ? end.Last.Index : 0;

    /// <summary>This member's cluster may be a clone of the one before it. Confirmed and unconfirmed owners never share a stretch.</summary>
    internal bool IsUnconfirmed { get; set; }

    /// <summary>Begins anew with what is in the archive now.</summary>
    public void Reload(ArchiveCatalog catalog)
    {
        Catalog = catalog;
        Add([]);
    }

    /// <summary>Notes what was found or written. Only the last segment is kept, so that a member's memory does not grow with its archive.</summary>
    public void Add(IEnumerable<ArchiveName> names)
    {
        Catalog.Add(names);
        foreach (ArchiveStretch stretch in Catalog.Stretches)
        {
            stretch.ForgetPast();
        }
    }

    /// <summary>The result of <see cref="ArchiveStep.Compare"/>.</summary>
    public void Compared(ArchiveName end, bool isSame)
    {
        _compared = end;
        _ownStretch = isSame ? end.Stretch : null;
        _otherStretch = isSame ? _otherStretch : end.Stretch;
    }

    /// <summary>The name of a stretch that begins now. It is later than all others, also when the clock of who began the last one was ahead.</summary>
    /// <param name="wallMs">Now, in milliseconds since 1970.</param>
    public string NewStretch(long wallMs)
    {
        string stretch = ArchiveName.NewStretch(Math.Max(wallMs, (Catalog.Latest?.BeganMs ?? 0) + 1), writer);
        return IsUnconfirmed ? ArchiveName.Unconfirmed(stretch) : stretch;
    }

    /// <summary>A stretch was begun by this member.</summary>
    public void Begun(string stretch) => _ownStretch = stretch;

    /// <summary>What to do now.</summary>
    public ArchiveStep Next(in LogView log)
    {
        ArchiveStretch? latest = Catalog.Latest;
        ArchiveName? end = latest?.End;
        if (end != _end)
        {
            _end = end;
            _behindSinceMs = null;
        }

        // A leader has everything that was ever committed: an archive of more is that of another life of the cluster.
        bool isOfAnother = end is not null
            && (end.Stretch == _otherStretch || latest!.IsUnconfirmed != IsUnconfirmed || (log.Leads && log.LastIndex < end.Last.Index));
        if (end is not null && log.AppliedIndex <= end.Last.Index && !isOfAnother)
        {
            _behindSinceMs = null;
            if (!log.Leads || end.Stretch != _ownStretch || !IsBaseDue(latest!, log))
            {
                return Nothing;
            }

            return MayBeOfFork(end, log) && log.AppliedIndex == end.Last.Index ? new ArchiveStep.Compare(end) : new ArchiveStep.AddBase(latest!.Id);
        }

        _behindSinceMs ??= log.NowMs;
        long behindMs = log.NowMs - _behindSinceMs.Value;
        if (end is null || isOfAnother)
        {
            return log.Leads ? new ArchiveStep.Begin(null) : Nothing;
        }

        // One segment for each wait would never catch up with a busy cluster.
        bool isCatchingUp = end.Writer == writer && end.Last.Index < _backlogThrough;
        if (!log.Leads && !log.Stops && !isCatchingUp && end.Stretch == _ownStretch)
        {
            if (behindMs < policy.PatienceMs)
            {
                return Nothing;
            }

            _backlogThrough = log.AppliedIndex;
        }

        if (end.Last.Index + 1 < log.FirstIndex)
        {
            return log.Leads && behindMs >= BeforeGap * policy.PatienceMs ? new ArchiveStep.Begin((end.Last.Index + 1, log.AppliedIndex - 1)) : Nothing;
        }

        if (end.Stretch != _ownStretch || MayBeOfFork(end, log))
        {
            return new ArchiveStep.Compare(end);
        }

        return log.Leads && IsBaseDue(latest!, log) ? new ArchiveStep.AddBase(latest!.Id) : new ArchiveStep.Append(latest!.Id, end.Last.Index + 1);
    }

    /// <summary>The name of entries that this member writes.</summary>
    public ArchiveName SegmentName(ulong clusterId, string stretch, long first, Raft.LogPosition last, long timeMs) =>
        new() { ClusterId = clusterId, Stretch = stretch, Kind = ArchiveKind.Segment, First = first, Last = last, TimeMs = timeMs, Writer = writer };

    /// <summary>Both sides of a fork take the timeline for theirs. So what another member has added is compared before this one continues it.</summary>
    private bool MayBeOfFork(ArchiveName end, in LogView log) => end.Writer != writer && end != _compared && end.Last.Index >= log.FirstIndex;

    private bool IsBaseDue(ArchiveStretch stretch, in LogView log)
    {
        ArchiveName newest = stretch.Bases[^1];
        return log.AppliedIndex > newest.Last.Index
            && (Math.Abs(log.WallMs - newest.TimeMs) >= policy.BaseEveryMs || log.AppliedIndex - newest.Last.Index >= policy.BaseEveryEntries);
    }
}
