using Veche.Raft;
using Veche.Replica.Failures;

namespace Veche.Replica;

/// <summary>One committed entry as a state machine sees it.</summary>
/// <param name="Position">Index and term.</param>
/// <param name="Kind">No-op and configuration entries are handed over too, so that the state machine can keep its applied position and the context of
/// configuration changes.</param>
/// <param name="Data">The command as it was proposed (the replica's own header removed), or the context of a configuration change; empty for a no-op.
/// Its bytes never change.</param>
/// <param name="WantsResult">A caller at this member waits for the result; when false, building one is wasted work.</param>
public readonly record struct Committed(LogPosition Position, EntryKind Kind, ReadOnlyMemory<byte> Data, bool WantsResult);

/// <summary>Consecutive committed entries to apply together, and their results. Reused between applies.</summary>
public sealed class ApplyBatch
{
    private readonly List<Committed> _entries = [];
    private readonly List<object?> _results = [];

    /// <summary>The entries, in order; never empty when applied.</summary>
    public IReadOnlyList<Committed> Entries => _entries;

    /// <summary>Number of entries.</summary>
    public int Count => _entries.Count;

    /// <summary>Position of the last entry.</summary>
    public LogPosition Last => _entries[^1].Position;

    /// <summary>Adds an entry.</summary>
    public void Add(in Committed entry)
    {
        _entries.Add(entry);
        _results.Add(null);
    }

    /// <summary>Sets the result that the entry's proposer gets. It may be any object, or null.</summary>
    public void SetResult(int position, object? result) => _results[position] = result;

    /// <summary>The result of an entry.</summary>
    public object? ResultOf(int position) => _results[position];

    internal void Skip(int position, Exception? cause)
    {
        _results[position] = new SkippedCommand(_entries[position].Data, cause);
        _entries[position] = _entries[position] with { Kind = EntryKind.NoOp, Data = default };
    }

    /// <summary>Drops the entries from an index of the log on.</summary>
    internal void EndBefore(long index)
    {
        int kept = (int)(index - _entries[0].Position.Index);
        _results.RemoveRange(kept, Count - kept);
        _entries.RemoveRange(kept, Count - kept);
    }

    /// <summary>Empties the batch for reuse.</summary>
    public void Clear()
    {
        _entries.Clear();
        _results.Clear();
    }
}
