using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Store.Backups;

/// <summary>A stopped member's log, with the last configuration in it. A witness's has no commands, and one under repair may lack what it acknowledged.</summary>
internal sealed record MemberLog(MemberId Member, WriteAheadLog Log, Configuration Configuration, bool IsWitness, bool HasLostEntries);

/// <summary>
/// What the logs add to a salvaged state. The rule is an election's (Raft §5.4.1): the most up-to-date log of an election quorum has every committed
/// entry, and its member could commit the rest.
/// </summary>
internal sealed class SalvageLogs
{
    private const int BatchBytes = 1 << 20;

    public List<MemberLog> Intact { get; } = [];

    /// <summary>Why each of the other logs cannot be read.</summary>
    public List<string> Unreadable { get; } = [];

    private MemberLog? Newest => Intact.MaxBy(static one => (one.Log.Last.Term, one.Log.Last.Index));

    /// <summary>The best log with commands after a state; null when there is none.</summary>
    public WriteAheadLog? Continuing(LogPosition applied) => Intact
        .Where(one => !one.IsWitness && (one.Log.Base == applied || one.Log.PositionAt(applied.Index) == applied))
        .Select(static one => one.Log)
        .Where(log => EndOf(log) > applied.Index)
        .MaxBy(EndOf);

    /// <summary>The last index that the newest log does not contradict.</summary>
    public long EndOf(WriteAheadLog log)
    {
        WriteAheadLog newest = Newest!.Log;
        long end = Math.Min(log.Last.Index, newest.Last.Index);
        while (end > log.Base.Index && newest.PositionAt(end) is { } theirs && log.PositionAt(end) != theirs)
        {
            end--;
        }

        return end;
    }

    public void Replay(KeyValueStore store)
    {
        var batch = new ApplyBatch();
        List<Entry> entries = [];
        while (Continuing(store.Applied) is { } log)
        {
            log.Read(store.Applied.Index + 1, EndOf(log), BatchBytes, entries);
            entries.ForEach(entry => ApplyBatches.Add(batch, entry, MemberId.None, static _ => false));
            store.Apply(batch);
            batch.Clear();
            entries.Clear();
        }
    }

    /// <summary>Why a state that reaches an index may lack acknowledged writes. The index is null when it is unknown.</summary>
    public IEnumerable<string> ProblemsAfter(long? applied)
    {
        if (Newest?.Configuration.HasElectionQuorum(member => Intact.Exists(one => one.Member == member && !one.HasLostEntries)) != true)
        {
            yield return string.Join("; ", Unreadable.Distinct().Prepend("later writes may be missing: the intact logs are not those of a quorum"));
        }

        if (applied is null)
        {
            yield return "the logs were not replayed, because no store can tell which entries it has";
        }
        else if (Newest?.Log.Last.Index - applied is > 0 and long left)
        {
            yield return $"{left} later log entries are left out: the state before them, or their content, cannot be read";
        }
    }
}
