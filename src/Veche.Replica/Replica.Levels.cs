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

    internal bool HasHeardLevelOf(MemberId member) => _levels.ContainsKey(member);

    private void HearLevel(ReplicaInput.LevelHeard heard)
    {
        _levels[heard.Member] = heard.Level;
        FollowLevels();
    }

    private void FollowLevels()
    {
        _core.KeepsToPlainRaft = _core.Configuration.AllMembers.Any(member => member != Id && _levels.GetValueOrDefault(member) < OneRoundTripLevel);

        // A member that is down must not slow the next failover.
        _core.HasMemberWithoutFailover = _core.Configuration.AllMembers.Any(member => _levels.GetValueOrDefault(member, FailoverLevel) < FailoverLevel);
    }
}
