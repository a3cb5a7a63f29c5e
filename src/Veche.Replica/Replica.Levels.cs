using Veche.Raft;

namespace Veche.Replica;

/// <summary>Keeps to plain Raft until every member has said that it knows the rules for one round trip. A silent member may run any release.</summary>
public sealed partial class Replica
{
    /// <summary>What this release tells other members. A release that adds something that they must know raises it by one.</summary>
    internal const int FeatureLevel = 7;

    private const int OneRoundTripLevel = 6;
    private const int FailoverLevel = 7;

    private readonly Dictionary<MemberId, int> _levels = [];
    private readonly Dictionary<MemberId, int> _electionTimeoutsMs = [];

    private void HearLevel(ReplicaInput.LevelHeard heard)
    {
        _levels[heard.Member] = heard.Level;
        _electionTimeoutsMs[heard.Member] = heard.ElectionTimeoutMs > 0 ? heard.ElectionTimeoutMs : _options.Raft.ElectionTimeoutMs;

        // The longest never falls: the greeting of a process that has ended may be read after that of its successor.
        _core.PeerTimeouts = (_electionTimeoutsMs.Values.Min(), Math.Max(_core.PeerTimeouts.LongestMs, heard.ElectionTimeoutMs));
        FollowLevels();
    }

    private void FollowLevels()
    {
        _core.KeepsToPlainRaft = _core.Configuration.AllMembers.Any(member => member != Id && _levels.GetValueOrDefault(member) < OneRoundTripLevel);

        // A member that is down must not slow the next failover.
        _core.HasMemberWithoutFailover = _core.Configuration.AllMembers.Any(member => _levels.GetValueOrDefault(member, FailoverLevel) < FailoverLevel);
    }
}
