using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>Looks up versions in ascending order of keys. It steps to a near key, and seeks a distant one.</summary>
internal sealed class IndexCursor(IEngineIterator index)
{
    /// <summary>A seek visits every level and every new file, and costs about so many steps. A backward seek costs twice as much.</summary>
    public const int StepsPerSeek = 32;

    /// <summary>After a key that was too far for steps, so many are sought at once.</summary>
    private const int SeeksAfterMiss = 3;

    private int _seeksLeft = 1;
    private bool _hasMissed;

    /// <summary>The last version of a key before an Index key of it; null for none or a tombstone.</summary>
    /// <param name="bound">Of a greater key than in the last call. It is overwritten.</param>
    /// <param name="createRevision">That of the wanted version, or 0 if unknown.</param>
    /// <param name="versions">How many there are from the creation on, or 0 if unknown.</param>
    public IndexedVersion? Before(Span<byte> bound, long createRevision, long versions)
    {
        IndexedVersion? found = null;
        Revision before = KeyLayout.ReadIndexRevision(bound);
        if (_seeksLeft > 0)
        {
            _seeksLeft--;
        }
        else if (TryStepTo(bound, ref found))
        {
            _hasMissed = false;
            return found;
        }
        else
        {
            (_seeksLeft, _hasMissed) = (_hasMissed ? SeeksAfterMiss : 0, true);
        }

        if (versions <= StepsPerSeek)
        {
            index.Seek(KeyLayout.WithRevision(bound, new Revision(createRevision, 0)));
            if (TryStepTo(KeyLayout.WithRevision(bound, before), ref found))
            {
                return found;
            }
        }

        // A step after it would seek again.
        _seeksLeft = Math.Max(_seeksLeft, 1);
        index.SeekForPrevious(bound);
        return index.IsValid ? VersionOf(bound) : null;
    }

    private bool TryStepTo(ReadOnlySpan<byte> bound, ref IndexedVersion? found)
    {
        for (int steps = 0; index.IsValid && index.Key.SequenceCompareTo(bound) < 0; index.Next())
        {
            if (steps++ == StepsPerSeek)
            {
                return false;
            }

            found = VersionOf(bound);
        }

        return true;
    }

    private IndexedVersion? VersionOf(ReadOnlySpan<byte> bound) =>
        KeyLayout.IsSameUserKey(index.Key, bound) ? IndexedVersion.Of(index) : null;
}
