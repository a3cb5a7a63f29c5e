using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Replica.Integrity;

namespace Veche.Store.Integrity;

/// <summary>What a member learns from the hashes of a round.</summary>
internal enum StateVerdict
{
    /// <summary>A majority of the voters has the same state at this place, and this member too.</summary>
    Agrees,

    /// <summary>A majority of the voters has the same state, and this member another one: it is ill.</summary>
    Differs,

    /// <summary>States differ and none has a majority: somebody is ill, and nobody can tell who.</summary>
    Undecided,
}

/// <summary>A verdict.</summary>
/// <param name="Index">Where the check is in the log.</param>
/// <param name="From">The first key that was looked at, as the check had it.</param>
/// <param name="Verdict">What came of it.</param>
/// <param name="Reason">In words.</param>
internal sealed record StateFinding(long Index, ByteString From, StateVerdict Verdict, string Reason);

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
    public IReadOnlyList<StateFinding> Opened(long index, ByteString from)
    {
        lock (_lock)
        {
            return _vote.Opened(index, from).ConvertAll(Translate);
        }
    }

    /// <summary>A report has come by. Returns what this member learns from it, or null.</summary>
    /// <param name="report">What a member has found.</param>
    /// <param name="voters">Whose majority decides.</param>
    public StateFinding? Reported(StateHash.Types.Report report, IReadOnlyCollection<ulong> voters)
    {
        lock (_lock)
        {
            return _vote.Reported(HashesOf(report), voters) is { } finding ? Translate(finding) : null;
        }
    }

    internal static HashReport<ByteString> HashesOf(StateHash.Types.Report report) =>
        new(report.Member, report.State, report.Index, report.Format, report.Stored, report.Next, report.Format, report.AppliedSince, report.Applied);

    internal static StateFinding Translate(HashFinding<ByteString> finding) => new(finding.Index, finding.From, (StateVerdict)finding.Verdict, finding.Reason);
}
