using Veche.Raft;

namespace Veche.Replica;

/// <summary>Configuration changes that wait for proof that they are safe, and proof that this member was removed.</summary>
internal sealed partial class Replica
{
    private CheckedChange? _checking;

    /// <summary>
    /// A committed index at which this member was in the configuration; null when it knows of none. It was removed if a configuration without it is in force
    /// at a later committed index. A new member, which is in no configuration yet, is thereby never taken for a removed one.
    /// </summary>
    internal long? MemberAtIndex
    {
        get
        {
            // Whatever precedes a configuration entry is committed as far as membership goes: changes are made one at a time.
            long before = Math.Max(_core.ConfigurationIndex - 1, _core.FirstIndex - 1);
            long known = Math.Max(_core.CommitIndex, before);
            return _core.LastPosition.Index == 0 ? null
                : _core.ConfigurationAt(known).Contains(Id) ? known
                : _core.ConfigurationAt(before).Contains(Id) ? before
                : null;
        }
    }

    /// <summary>The change that waits for its checks, and is not in the log yet.</summary>
    internal ConfigurationChange? PendingChange => _checking?.Request.Change;

    private long CheckDeadline => _checking?.DeadlineNs ?? long.MaxValue;

    /// <summary>What members said before the request does not count: one of them may have crashed a moment ago.</summary>
    private void BeginChecking(ReplicaInput.Reconfigure request) =>
        _checking = new CheckedChange(request, _core.Term, _core.CommitIndex, _nowNs + (_options.Raft.ElectionTimeoutMs * 1_000_000L));

    private void CheckReconfiguration(ReplicaOutput output)
    {
        if (_checking is not { Request: { Checks: { } checks } request } checking)
        {
            return;
        }

        Configuration current = _core.Configuration;
        if (!Leads || _core.Term != checking.Term)
        {
            Refuse(Refusal.NotLeader, null);
        }
        else if (current.IsJoint || _core.ConfigurationIndex > _core.CommitIndex)
        {
            Refuse(Refusal.ConfigurationBusy, null);
        }
        else if (checks.WhyNot(current, request.Change, IsReady, isOverdue: _nowNs >= checking.DeadlineNs, out bool isFinal) is not { } cause)
        {
            _checking = null;
            AppendReconfiguration(request, output);
        }
        else if (isFinal)
        {
            Refuse(Refusal.ConfigurationInvalid, cause);
        }

        bool IsReady(MemberId member) => member == Id || (checking.Answered.Contains(member) && _core.FollowerOf(member)?.Match >= checking.CommitIndex);

        void Refuse(Refusal refusal, MembershipRefusal? why)
        {
            _checking = null;
            output.Administration.Add(new AdministrationOutcome(request.Token, refusal, OutcomeUnknown: false) { Reason = why?.ToString(), Cause = why });
        }
    }

    private sealed record CheckedChange(ReplicaInput.Reconfigure Request, long Term, long CommitIndex, long DeadlineNs)
    {
        public SortedSet<MemberId> Answered { get; } = [];
    }
}
