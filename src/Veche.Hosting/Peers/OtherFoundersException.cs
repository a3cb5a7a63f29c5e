using Veche.Raft;

namespace Veche.Hosting.Peers;

/// <summary>Ends the connection of a member whose log began with other first members.</summary>
internal sealed class OtherFoundersException(MemberId member, bool isConflict) : Exception(
    $"member {member.Value} and this member were first started with different ids in Members, so their logs do not belong together. Empty the directory "
    + "of the one that was wrong. Start it with the same first members as the others, or with Join under a new id")
{
    public MemberId Member => member;

    /// <summary>Otherwise the member may still be added.</summary>
    public bool IsConflict => isConflict;
}
