using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>Ends the connection of a member whose log began with other first members.</summary>
internal sealed class OtherFoundersException(MemberId member, GreetingVerdict verdict) : Exception(
    $"member {member.Value} and this member were first started with different ids in Members, or not restored from the same backup, so their logs do not "
    + "belong together. Replace the one that was wrong: start a member with a new id and Join, and call ReplaceMemberAsync")
{
    public GreetingVerdict Verdict => verdict;
}
