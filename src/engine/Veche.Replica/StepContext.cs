using Veche.Raft;

namespace Veche.Replica;

/// <summary>What a step function beside the replica is told of its member.</summary>
internal readonly record struct StepContext(long NowNs, MemberId Self, MemberId Leader, Configuration Members)
{
    /// <summary>The entry that brought <see cref="Members"/>.</summary>
    public long MembersIndex { get; init; }

    public bool Leads => Leader == Self;

    /// <summary>The other members that have a state: all but witnesses.</summary>
    public MemberId[] Others => [.. Members.AllMembers.Where(HasState).Except([Self])];

    /// <summary>The voters that have a state.</summary>
    public ulong[] Voters => [.. Members.Voters.Where(HasState).Select(static voter => voter.Value)];

    /// <summary>
    /// The voters whose hashes decide the check at an index. None after a change of members: a voter that was outvoted then may be a majority now.
    /// </summary>
    public ulong[] VotersOn(long? checkIndex) => checkIndex < MembersIndex ? [] : Voters;

    private bool HasState(MemberId member) => !Members.IsWitness(member);
}
