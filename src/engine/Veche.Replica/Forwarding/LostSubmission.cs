namespace Veche.Replica;

/// <summary>A command that went to a leader, and will not be applied here.</summary>
/// <param name="Sequence">Which.</param>
/// <param name="RetryFromTerm">
/// It can never commit, and may be submitted again under the same number. Acknowledgements of earlier terms are then of the lost copy. Null when it may have
/// taken effect.
/// </param>
internal readonly record struct LostSubmission(long Sequence, long? RetryFromTerm);
