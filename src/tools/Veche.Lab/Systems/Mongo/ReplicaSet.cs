using Veche.Lab.Settings;

namespace Veche.Lab.Systems.Mongo;

/// <summary>The replica set's configuration. The last members may be arbiters, which hold no data.</summary>
internal sealed class ReplicaSet(IReadOnlyList<int> members, SettingValues settings)
{
    public IReadOnlyList<int> Members => members;

    public IReadOnlyList<int> DataBearing { get; } = [.. members.SkipLast((int)settings[MongoSystem.Arbiters])];

    public IReadOnlyList<int> Voters { get; } = [.. members.Where((_, place) => settings[MongoSystem.Votes[Math.Min(place, MongoSystem.MaxVoters - 1)]] > 0)];

    /// <summary>The members that count for w: majority.</summary>
    public IReadOnlyList<int> VotersWithData => field ??= [.. DataBearing.Intersect(Voters)];

    public int VotingMajority => (Voters.Count / 2) + 1;

    /// <summary>Arbiters count for the size of the majority, but cannot be part of it.</summary>
    public int WriteMajority => Math.Min(VotingMajority, VotersWithData.Count);

    /// <summary>The write concern of a client that sets none: 1 where the loss of one member would block majority writes.</summary>
    public string ImplicitWriteConcern => DataBearing.Count < members.Count && VotersWithData.Count <= VotingMajority ? "1" : "majority";

    /// <summary>The first of the members with the highest priority.</summary>
    public int Initiator => members.MaxBy(PriorityOf);

    public bool IsArbiter(int member) => member > DataBearing[^1];

    public long PriorityOf(int member) =>
        IsArbiter(member) || !Voters.Contains(member) ? 0 : settings[MongoSystem.Priorities[Math.Min(member - members[0], MongoSystem.MaxVoters - 1)]];

    /// <summary>How many members have a higher priority.</summary>
    public int RankOf(int member) => members.Count(other => PriorityOf(other) > PriorityOf(member));
}
