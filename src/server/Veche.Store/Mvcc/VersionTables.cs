using Google.Protobuf;

namespace Veche.Store.Mvcc;

/// <summary>
/// Serves repeated lists of the past from a <see cref="VersionTable"/>. Reading one may cost only what earlier walks over its range have spent on other
/// versions, so a range that is listed once pays nothing for it. Only responses come from here. Thread-safe.
/// </summary>
internal sealed class VersionTables(long maxBytes)
{
    private const int MaxRanges = 64;
    private const int MaxKeyBytes = 4 << 10;

    private readonly List<VersionTable> _tables = [];

    /// <summary>The steps that walks have spent on each range, and the number at which a table is tried next.</summary>
    private readonly Dictionary<(ByteString Key, ByteString? End), (long Spent, long Due)> _costs = [];

    public long MaxBytes { get; set; } = maxBytes;

    /// <summary>No table is tried for fewer steps.</summary>
    public int MinCost { get; set; } = 4096;

    /// <inheritdoc cref="IndexWalk.ForEachAt(Engine.IEngineView, KeyRange, long, IndexWalk.Visitor, WalkCost)"/>
    public bool ForEachAt(in OpenState state, KeyRange range, long revision, IndexWalk.Visitor visit, WalkCost cost)
    {
        if (Find(state, range, revision) is { } table)
        {
            return table.ForEachAt(range, revision, visit);
        }

        bool isComplete = IndexWalk.ForEachAt(state.View, range, revision, visit, cost);
        if (isComplete && cost.Steps > 0 && MaxBytes > 0 && range.Key.Length + (range.End?.Length ?? 0) <= MaxKeyBytes)
        {
            lock (_tables)
            {
                if (_costs.Count == MaxRanges)
                {
                    _costs.Clear();
                }

                (long spent, long due) = _costs.GetValueOrDefault((range.Key, range.End));
                _costs[(range.Key, range.End)] = (spent + cost.Steps, due);
            }
        }

        return isComplete;
    }

    private VersionTable? Find(in OpenState state, KeyRange range, long revision)
    {
        long spent;
        lock (_tables)
        {
            (spent, long due) = _costs.GetValueOrDefault((range.Key, range.End));
            if (_tables.FindLast(table => table.Covers(range, revision)) is var known && (known is not null || spent < Math.Max(due, MinCost)))
            {
                return known;
            }

            // Also after a success: the next lists may all be of later revisions.
            _costs[(range.Key, range.End)] = (spent, 2 * spent);
        }

        VersionTable? read = VersionTable.Read(state, range, spent, MaxBytes);
        lock (_tables)
        {
            _tables.AddRange(read is null ? [] : [read]);
            while (_tables.Count > MaxRanges || _tables.Sum(static table => table.Bytes) > MaxBytes)
            {
                _tables.RemoveAt(0);
            }
        }

        return read;
    }
}
