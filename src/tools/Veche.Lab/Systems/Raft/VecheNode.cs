// Veche's write and read concerns. The protocol is that of RaftNode.cs; a concern only moves the moment of the answer.
//
// References
//   docs/semantics.md.
//
// State
//   That of Raft, and the writes that wait for their concern, which is volatile.
//
// Invariant
//   No concern changes what is committed, and no read shows an entry that is not. A write that is answered before its commit may be lost.
//
// Steps
//   W1  Below majority a write is answered when the leader has it in memory or on disk, a majority in memory, or K members on disk.
//       It has not been applied then.
//   W2  Above majority it is answered when it is committed and also on disk in two zones, at K members, or at every member.
//   W3  A read waits for ReadIndex, for nothing while the leader's lease holds, for the client's last revision, or for nothing at all.
//   W4  A leader whose disk makes no progress for veche-leader-stall-ms hands over to a healthy follower (docs/members.md).
//   W5  Followers that lose their leader campaign after one election timeout, in an order that all know (docs/design/failover.md).
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Raft;

namespace Veche.Lab.Systems.Raft;

/// <summary>A Veche member: Raft, and answers that come before or after the commit as the client asks.</summary>
internal sealed class VecheNode(IReadOnlyList<int> members, Func<int, int> zoneOf, SettingValues settings) : RaftNode(members, settings)
{
    private readonly IReadOnlyList<int> _members = members;
    private readonly long _stallMs = settings[VecheSystem.LeaderStall];

    /// <summary>Writes that wait for their concern, each with the term in which it was proposed and the answer that it will get.</summary>
    private readonly List<(long Index, long Term, Request Request, Answer Answer)> _waiting = [];

    /// <inheritdoc/>
    protected override AppendReports Reports =>
        _waiting.Exists(static write => ConcernOf(write.Request) == "majority-memory") ? AppendReports.Received : AppendReports.None;

    /// <summary>W1 and W2: what cannot be answered or reached is refused at once.</summary>
    protected internal override void Ask(Request request)
    {
        if (request.Kind == RequestKind.CompareAndSet && IsBelowMajority(request))
        {
            Answer(request, Clients.Answer.Missing("a transaction needs the write concern majority or above"));
        }
        else if (request.IsWrite && ConcernOf(request) == "zones:2" && ZonesOf(_members) < 2)
        {
            Answer(request, Clients.Answer.Missing("there is only one zone; see --data-centres"));
        }
        else if (request.IsWrite && DisksOf(ConcernOf(request)) > _members.Count)
        {
            Answer(request, Clients.Answer.Missing("more members are asked for than there are"));
        }
        else
        {
            base.Ask(request);
        }
    }

    /// <summary>W3 to W5, which are inside the core.</summary>
    protected override RaftOptions Tuned(RaftOptions options) => options with
    {
        LeaseClockDriftBoundMs = options.ElectionTimeoutMs / 10,
        IsPlainRaft = false,
        StallBoundMs = _stallMs switch { < 0 => 4 * options.ElectionTimeoutMs, 0 => null, _ => (int)_stallMs },
    };

    /// <summary>W3.</summary>
    protected override void Read(Request request)
    {
        string concern = request.Settings[VecheSystem.ReadConcern];
        if (concern is "linearizable" or "lease")
        {
            ReadConfirmed(request, allowLease: concern == "lease");
        }
        else
        {
            ReadAt(concern == "session" ? request.Since.Position : 0, request);
        }
    }

    /// <summary>W1.</summary>
    protected override void OnProposed(long index, Request request)
    {
        if (IsBelowMajority(request))
        {
            _waiting.Add((index, Core.Term, request, Clients.Answer.Done));
        }
        else
        {
            base.OnProposed(index, request);
        }
    }

    /// <summary>W2.</summary>
    protected override void OnApplied(long index, Request request, Answer answer)
    {
        if (answer.Kind == AnswerKind.Done && ConcernOf(request) != "majority")
        {
            _waiting.Add((index, Core.Term, request, answer));
        }
        else
        {
            Answer(request, answer);
        }
    }

    /// <summary>W1 and W2. Only the leader of the write's term knows who has it.</summary>
    protected override void AfterStep()
    {
        for (int i = 0; i < _waiting.Count; i++)
        {
            (long index, long term, Request request, Answer answer) = _waiting[i];
            bool isDeposed = Core.Role != Role.Leader || Core.Term != term;
            if (isDeposed || IsMet(ConcernOf(request), index))
            {
                _waiting.RemoveAt(i--);
                Answer(request, isDeposed ? Clients.Answer.Unknown("the leader changed") : answer);
            }
        }
    }

    private static string ConcernOf(Request request) => request.Settings[VecheSystem.WriteConcern];

    /// <summary>The number that a concern is; null for a word.</summary>
    private static int? DisksOf(string concern) => char.IsAsciiDigit(concern[0]) ? concern[0] - '0' : null;

    private bool IsBelowMajority(Request request) =>
        ConcernOf(request) is "none" or "leader" or "leader+fsync" or "majority-memory" || DisksOf(ConcernOf(request)) <= _members.Count / 2;

    private bool IsMet(string concern, long index) => concern switch
    {
        "leader+fsync" => Core.PersistedIndex >= index,
        "majority-memory" => _members.Count(member => Core.ReceivedAt(IdOf(member)) >= index) > _members.Count / 2,
        "zones:2" => ZonesOf(_members.Where(member => Core.DurableAt(IdOf(member)) >= index)) >= 2,
        "all" => _members.All(member => Core.DurableAt(IdOf(member)) >= index),
        _ => DisksOf(concern) is not { } disks || _members.Count(member => Core.DurableAt(IdOf(member)) >= index) >= disks,
    };

    private int ZonesOf(IEnumerable<int> some) => some.Select(member => zoneOf(member + 1)).Distinct().Count();
}
