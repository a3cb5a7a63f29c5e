namespace Veche.Raft;

/// <summary>What must never be forgotten: one record, so that a vote can never outlive or precede its term (Raft §5.2).</summary>
/// <param name="Term">The highest term seen.</param>
/// <param name="Vote">The candidate that this member voted for in <paramref name="Term"/>, or <see cref="MemberId.None"/>.</param>
internal readonly record struct HardState(long Term, MemberId Vote);
