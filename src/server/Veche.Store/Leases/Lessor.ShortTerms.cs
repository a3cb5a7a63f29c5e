namespace Veche.Store.Leases;

/// <summary>
/// Leaders that change often would each give a lease its time again. But a lease with a checkpoint is not renewed without another, so every member can count
/// from there. After a short term, the leader records each lease at once, and its successors go on with their own counts.
/// </summary>
internal sealed partial class Lessor
{
    /// <summary>A term is short for a lease when it is shorter than this or than its time to live.</summary>
    private const long ShortTermNs = 30 * NanosecondsPerSecond;

    /// <summary>Their checkpoints were applied since the time was last told.</summary>
    private readonly List<Countdown> _justRecorded = [];
    private bool _hasNewTerm;

    /// <summary>When this member last saw one term follow another.</summary>
    private long? _termBeganNs;

    /// <summary>How long the term before its own was; null when it did not see that one begin.</summary>
    private long? _previousTermNs;

    private bool FollowsShortTerm(Countdown lease) => _previousTermNs < Math.Max(ShortTermNs, lease.TtlNs);

    /// <summary>A checkpoint of the whole time cannot be told from none, so one second less stands for it.</summary>
    private static long CountedSeconds(LeaseRecord record) => record.RemainingSeconds == record.TtlSeconds - 1 ? record.TtlSeconds : record.RemainingSeconds;

    private long CountsFromNs(Countdown lease) => FollowsShortTerm(lease) ? Math.Min(_promotedNs, lease.RecordedNs) : _promotedNs;

    /// <summary>When a lease that is taken over after a short term is first recorded.</summary>
    private long EarlyCheckpointNs(Countdown lease) => lease.RecordedSeconds == lease.Record.TtlSeconds

        // A successor of an earlier release does not add the missing second, but it does add the extension.
        ? _promotedNs + Math.Max(0, NanosecondsPerSecond - _extensionNs)
        : lease.DeadlineNs - ((lease.RecordedSeconds - 1) * NanosecondsPerSecond);

    private void NoteCheckpoint(Countdown lease)
    {
        lease.RecordedNs = long.MaxValue;
        _justRecorded.Add(lease);
    }

    /// <summary>Gives what was applied a time: a moment late, never early.</summary>
    private void DateApplied()
    {
        foreach (Countdown lease in _justRecorded)
        {
            lease.RecordedNs = lease.Record.RemainingSeconds < lease.Record.TtlSeconds ? _nowNs : long.MaxValue;
        }

        _justRecorded.Clear();
        _termBeganNs = _hasNewTerm ? _nowNs : _termBeganNs;
        _hasNewTerm = false;
    }
}
