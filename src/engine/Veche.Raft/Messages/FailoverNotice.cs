namespace Veche.Raft;

/// <summary>The leader follows the rules of docs/design/failover.md in this term, and says whether it ever reads by lease in it.</summary>
internal sealed record FailoverNotice(MemberId From, MemberId To, long Term, bool ReadsByLease) : Message(From, To, Term);
