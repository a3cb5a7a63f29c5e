namespace Veche.Hosting.Threads;

/// <summary>
/// A member that did not get the processor for a while has heard nobody, which says nothing about the others: their messages lie in its sockets. It reads them
/// before it campaigns, or as a leader gives up for want of answers. Not for ever: somebody may send more than it can read.
/// </summary>
internal sealed class OwnAbsence(long electionTimeoutNs)
{
    /// <summary>How long the member waits before it checks again for unread messages.</summary>
    public const long ReadingNs = 10_000_000;

    private long? _sinceNs;

    /// <summary>Whether the silence of others may be this member's own doing, so that it should not be acted upon yet.</summary>
    /// <param name="dueNs">When it was to be acted upon.</param>
    /// <param name="nowNs">The time.</param>
    /// <param name="leads">A leader has other things to do at its times too, and judges the others by a whole election timeout.</param>
    /// <param name="hasUnread">Whether messages have come that are not read.</param>
    public bool Explains(long dueNs, long nowNs, bool leads, Func<bool> hasUnread)
    {
        if ((leads && nowNs - dueNs < electionTimeoutNs / 2) || !hasUnread())
        {
            _sinceNs = null;
            return false;
        }

        _sinceNs ??= nowNs;
        if (nowNs - _sinceNs < electionTimeoutNs / 2)
        {
            return true;
        }

        _sinceNs = null;
        return false;
    }
}
