using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;

namespace Veche.Archive;

/// <summary>
/// A command that threw is skipped by a later entry, which may be in a later segment or after the point to restore. So the writer sets a bit in the kind of the
/// skipped entry. An instance serves one replay.
/// </summary>
/// <param name="baseIndex">The last entry in the state that the replay begins with.</param>
internal sealed class SkippedEntries(long baseIndex)
{
    private const int SkippedBit = 0x80;

    private readonly HashSet<long> _skipped = [];

    /// <summary>Marks the skipped ones among applied entries, and drops all from the first whose fate this member does not know now.</summary>
    public static void Mark(List<Entry> entries, SkipLog skips)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            if (skips.IsSkipped(entries[i].Index) is not { } isSkipped)
            {
                entries.RemoveRange(i, entries.Count - i);
            }
            else if (isSkipped)
            {
                entries[i] = entries[i] with { Kind = (EntryKind)((int)entries[i].Kind | SkippedBit) };
            }
        }
    }

    /// <summary>Adds an archived entry to a batch, as the members have applied it.</summary>
    /// <exception cref="InvalidDataException">It skips a command that was applied.</exception>
    public void Add(ApplyBatch batch, in Entry entry)
    {
        if (SkipLog.TargetOf(entry) is { } target && target > baseIndex && !_skipped.Contains(target))
        {
            throw new InvalidDataException(
                $"entry {target} was archived as applied, and the cluster has skipped it. Restore an earlier point, or a later base");
        }

        ApplyBatches.Add(batch, entry with { Kind = (EntryKind)((int)entry.Kind & ~SkippedBit) }, MemberId.None, static _ => false);
        if (((int)entry.Kind & SkippedBit) != 0)
        {
            batch.Skip(batch.Count - 1, cause: null);
            _skipped.Add(entry.Index);
        }
    }
}
