using Veche.Api.Accounts;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Past;

/// <summary>When revisions were made, by the tightest bounds that any member knows. Times are milliseconds since 1970.</summary>
internal sealed class RevisionTimes
{
    /// <summary>Both ascend in revision and in time.</summary>
    private readonly List<(long Revision, long Ms)> _notBefore = [], _notAfter = [];

    public RevisionTimes(IReadOnlyCollection<RevisionMark> marks)
    {
        long ms = 0;
        foreach (RevisionMark mark in marks.Where(static mark => mark.FromMs > 0).OrderBy(static mark => mark.First))
        {
            _notBefore.Add((mark.First, ms = Math.Max(ms, mark.FromMs)));
        }

        ms = long.MaxValue;
        foreach (RevisionMark mark in marks.OrderByDescending(static mark => mark.Last))
        {
            _notAfter.Add((mark.Last, ms = Math.Min(ms, mark.ToMs)));
        }

        _notAfter.Reverse();
    }

    /// <returns>Null where the cluster keeps no times.</returns>
    public static async Task<RevisionTimes?> AskAsync(Connection connection, CancellationToken cancellationToken) =>
        await connection.AccountsAsync(static (accounts, options) => accounts.TimesAsync(new(), options), cancellationToken).ConfigureAwait(false) is { } reply
            ? new RevisionTimes(reply.Marks)
            : null;

    public (long? NotBefore, long? NotAfter) Of(long revision)
    {
        int before = ~_notBefore.BinarySearch((revision, long.MaxValue)) - 1, after = ~_notAfter.BinarySearch((revision, long.MinValue));
        long? from = before >= 0 ? _notBefore[before].Ms : null, to = after < _notAfter.Count ? _notAfter[after].Ms : null;

        // The members' clocks differ, and a follower may apply before the leader.
        return from > to ? (to, from) : (from, to);
    }

    /// <summary>The last revision that was surely made by a time, or 0; and the last that may have been.</summary>
    public (long Surely, long Possibly) At(long ms, long current)
    {
        long possibly = _notBefore.Where(bound => bound.Ms > ms).Select(static bound => bound.Revision - 1).Append(current).Min();
        long surely = _notAfter.FindLast(bound => bound.Ms <= ms).Revision;
        return (Math.Min(possibly, surely), IsAmbiguous(ms) ? Math.Max(possibly, surely) : possibly);
    }

    /// <summary>A wrong clock makes the bounds contradict each other at this time, and either may be the true one.</summary>
    public bool IsAmbiguous(long ms)
    {
        (long surely, long byMs) = _notAfter.FindLast(bound => bound.Ms <= ms);
        return _notBefore.Exists(bound => bound.Revision <= surely && bound.Ms > ms && Archive.ClockSteps.RunsBackwards(bound.Ms, byMs));
    }
}
