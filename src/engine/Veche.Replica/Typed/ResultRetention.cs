namespace Veche.Replica;

/// <summary>
/// Bounds the results that a <see cref="TypedStateMachine"/> keeps for retries. Beyond either limit the oldest sessions expire. Each command carries the
/// limits of its proposer, so members stay equal while a rolling upgrade changes them.
/// </summary>
/// <param name="MaxSessions">Sessions kept, at least 1. Each request id from a caller is a session, and so is each running member. Default 100,000.</param>
/// <param name="MaxBytes">Bytes of results kept, counting 64 extra for each; at least 4,096. A result larger than a sixteenth of this is not kept, so its
/// retry fails as expired. Default 32 MiB.</param>
public sealed record ResultRetention(int MaxSessions = 100_000, int MaxBytes = 32 << 20);
