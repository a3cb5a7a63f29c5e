namespace Veche.Embedding;

/// <summary>One term in which this member leads.</summary>
/// <param name="Term">Larger for every later leader, so other systems can use it as a fencing token.</param>
/// <param name="Token">Cancelled when this member learns that it no longer leads, or stops. Another member may lead slightly earlier.</param>
public sealed record Leadership(long Term, CancellationToken Token);
