namespace Veche.Store.Engine.Rocks;

/// <summary>A walk over what is in files and what is not yet, which is newer.</summary>
internal sealed class MergedIterator(WritesCursor recent, RocksIterator older, IteratorBounds? bounds) : IEngineIterator
{
    /// <summary>The walk stands at a recent write.</summary>
    private bool _isRecent;

    /// <summary>The last move was backwards, so the other of the two walks stands anywhere.</summary>
    private bool _isBackward;
    private long _skipped;

    public bool IsValid => _isRecent || older.IsValid;

    public ReadOnlySpan<byte> Key => _isRecent ? recent.Key : older.Key;

    public ReadOnlySpan<byte> Value => _isRecent ? recent.Value : older.Value;

    public long SkippedDeletions => _skipped + older.SkippedDeletions;

    public void Seek(ReadOnlySpan<byte> key)
    {
        _isBackward = false;
        recent.Seek(key);
        older.Seek(key);
        Settle();
    }

    public void SeekForPrevious(ReadOnlySpan<byte> key)
    {
        _isBackward = true;
        for (bool isIncluded = true; ; isIncluded = false)
        {
            recent.SeekForPrevious(key, isIncluded);
            older.SeekForPrevious(key, isIncluded);
            _isRecent = recent.IsValid && bounds?.IsBeforeStart(recent.Key) != true && (!older.IsValid || recent.Key.SequenceCompareTo(older.Key) >= 0);
            if (!_isRecent || !recent.IsDeleted)
            {
                return;
            }

            key = recent.Key;
        }
    }

    public void Next()
    {
        if (_isBackward)
        {
            Seek(Key.ToArray());
        }

        if (_isRecent)
        {
            recent.Next();
        }
        else
        {
            older.Next();
        }

        Settle();
    }

    public void Dispose() => older.Dispose();

    /// <summary>Passes over what is deleted, and what is in files of keys that were written again.</summary>
    private void Settle()
    {
        while (recent.IsValid)
        {
            int order = older.IsValid ? recent.Key.SequenceCompareTo(older.Key) : -1;
            if (order > 0 || bounds?.IsPastEnd(recent.Key) == true)
            {
                break;
            }

            if (order == 0)
            {
                older.Next();
            }

            if (!recent.IsDeleted)
            {
                _isRecent = true;
                return;
            }

            _skipped++;
            recent.Next();
        }

        _isRecent = false;
    }
}
