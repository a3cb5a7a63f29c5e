namespace Veche.Server.Limits;

/// <summary>Tells how long something has made no progress, at least. Only the observer reads the time, so progress costs one store.</summary>
internal sealed class IdleClock
{
    private volatile bool _hasMoved = true;
    private long _since;

    public void Moved() => _hasMoved = true;

    /// <summary>The time since the first look after the last progress. From one thread at a time.</summary>
    public TimeSpan Look(TimeProvider time)
    {
        if (_hasMoved)
        {
            _hasMoved = false;
            _since = time.GetTimestamp();
        }

        return time.GetElapsedTime(_since);
    }
}
