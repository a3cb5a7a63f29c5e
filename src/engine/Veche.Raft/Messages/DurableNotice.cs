namespace Veche.Raft;

/// <summary>The leader holds its log durably through an index. It needs no answer, and may be lost or ignored.</summary>
internal sealed record DurableNotice(MemberId From, MemberId To, long Term, long Index) : Message(From, To, Term);
