using Veche.Api;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>A put or a deletion that only a superseded primary has.</summary>
/// <param name="Revision">The revision that it was part of.</param>
/// <param name="IsDeletion">Then <paramref name="Kv"/> has only the key.</param>
/// <param name="Kv">What it wrote.</param>
/// <param name="ModRevisionAtFork">The key's mod_revision at the last shared revision; 0 when it did not exist, null when compaction has removed that.</param>
internal readonly record struct RolledBackChange(long Revision, bool IsDeletion, KeyValue Kv, long? ModRevisionAtFork);

/// <summary>What a superseded primary saves before it drops its data.</summary>
internal sealed partial class KeyValueStore
{
    /// <summary>
    /// Every revision after this one is whole, compacted or not. Of earlier ones, deletions and values that were overwritten by then may be gone.
    /// </summary>
    public long HistoryFloor
    {
        get
        {
            lock (_stateLock)
            {
                return _historyFloor;
            }
        }
    }

    /// <summary>Reads all that is left of the revisions after one, in order, one change at a time. For <see cref="RollingBack"/>.</summary>
    public void ReadRolledBack(long forkRevision, Action<RolledBackChange> visit)
    {
        using OpenState state = OpenReading();

        // The first revision has no keys, so no compaction can have removed one.
        bool isWhole = HistoryFloor <= forkRevision || forkRevision <= FirstRevision;
        MvccReader.ForEachChange(state.View, forkRevision + 1, state.Revision, (at, tombstone, bytes) =>
        {
            // The empty key only marks skipped revisions.
            if (KeyValue.Parser.ParseFrom(bytes) is { Key.IsEmpty: false } kv)
            {
                long? before = MvccReader.At(state.View, kv.Key.Span, forkRevision, withValue: false)?.ModRevision ?? (isWhole ? 0 : null);
                visit(new RolledBackChange(at.Main, tombstone, kv, before));
            }

            return true;
        });
    }
}
