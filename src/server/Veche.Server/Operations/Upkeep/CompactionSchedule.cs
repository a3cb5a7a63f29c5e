using Veche.Server.Options;

namespace Veche.Server.Upkeep;

/// <summary>When to compact, and up to where: etcd's two modes. Looked at once an interval; knows no clock of its own.</summary>
internal abstract class CompactionSchedule
{
    /// <summary>How often <see cref="Look"/> wants to be called.</summary>
    public abstract TimeSpan Interval { get; }

    /// <summary>The schedule of a setting; null when it asks for none.</summary>
    public static CompactionSchedule? Of(AutoCompaction setting) =>
        setting.Period > TimeSpan.Zero ? new Periodic(setting.Period)
        : setting.Revisions > 0 ? new ByRevisions(setting.Revisions)
        : null;

    /// <summary>The revision to compact at, or null. Every member looks, so that a new leader knows the past; only the leader acts.</summary>
    public abstract long? Look(TimeSpan now, long revision, bool leads);

    /// <summary>A compaction that <see cref="Look"/> asked for was done.</summary>
    public abstract void Done(TimeSpan now, long revision);

    /// <summary>The times and revisions that a restart should not forget, oldest first.</summary>
    public Queue<(TimeSpan At, long Revision)> Notes { get; } = [];

    /// <summary>Keeps a period: ten times in it (or in an hour, when it is longer) the revision is noted, and the oldest note is where to compact.</summary>
    private sealed class Periodic(TimeSpan period) : CompactionSchedule
    {
        private const int LooksPerInterval = 10;
        private static readonly TimeSpan LongestInterval = TimeSpan.FromHours(1);

        private readonly TimeSpan _between = period < LongestInterval ? period : LongestInterval;
        private TimeSpan _next;

        public override TimeSpan Interval => _between / LooksPerInterval;

        public override long? Look(TimeSpan now, long revision, bool leads)
        {
            Notes.Enqueue((now, revision));

            bool IsPeriodOld(TimeSpan at) => now - at > period - (Interval / 2);

            // The newest note that is a period old stays, however long ago the last look was.
            while (Notes.Count > 1 && IsPeriodOld(Notes.ElementAt(1).At))
            {
                Notes.Dequeue();
            }

            return leads && now >= _next && IsPeriodOld(Notes.Peek().At) ? Math.Min(Notes.Peek().Revision, revision) : null;
        }

        public override void Done(TimeSpan now, long revision) => _next = now + _between;
    }

    /// <summary>Keeps a number of revisions, looked at every five minutes.</summary>
    private sealed class ByRevisions(long retention) : CompactionSchedule
    {
        private long _last;

        public override TimeSpan Interval => TimeSpan.FromMinutes(5);

        public override long? Look(TimeSpan now, long revision, bool leads) =>
            leads && revision - retention is > 0 and var at && at != _last ? at : null;

        public override void Done(TimeSpan now, long revision) => _last = revision;
    }
}
