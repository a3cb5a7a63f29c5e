using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Replica.Integrity;
using Veche.Store.Integrity;

namespace Veche.Store.Tests.Integrity;

/// <summary>The engine's count of the hashes of members' states, for the checks and reports that the store has in its log. Thread-safe.</summary>
/// <param name="self">Who counts.</param>
/// <param name="state">Which of this member's states its reports are of (see <see cref="Renew"/>).</param>
internal sealed class StateVote(ulong self, ulong state)
{
    /// <summary>Checks that are counted at once. A report of an older one comes too late to say anything; the next check will.</summary>
    public const int RoundsKept = HashVote<ByteString>.RoundsKept;

    private readonly HashVote<ByteString> _vote = new(self, state, ByteString.Empty);
    private readonly System.Threading.Lock _lock = new();

    /// <summary>Where the next check should begin: behind the last one that was decided, so that what is in doubt is looked at again.</summary>
    public ByteString Next => _vote.Next;

    /// <summary>
    /// This member has another state now: what it said of the one before no longer counts, be it heard already or still to come by in the log.
    /// </summary>
    /// <param name="state">Differs from every number before, across restarts.</param>
    public void Renew(ulong state)
    {
        lock (_lock)
        {
            _vote.Renew(state);
        }
    }

    /// <summary>
    /// A check has come by. What it leaves behind undecided stays so unless late reports change it; returns those that now count as undecided.
    /// </summary>
    public IReadOnlyList<HashFinding<ByteString>> Opened(long index, ByteString from)
    {
        lock (_lock)
        {
            return _vote.Opened(index, from);
        }
    }

    /// <summary>A report has come by. Returns what this member learns from it, or null.</summary>
    /// <param name="report">What a member has found.</param>
    /// <param name="voters">Whose majority decides.</param>
    public HashFinding<ByteString>? Reported(StateHash.Types.Report report, IReadOnlyCollection<ulong> voters)
    {
        lock (_lock)
        {
            return _vote.Reported(LogChecks.HashesOf(report), voters);
        }
    }
}
