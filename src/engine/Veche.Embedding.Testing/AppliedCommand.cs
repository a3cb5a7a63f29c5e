namespace Veche.Embedding.Testing;

/// <summary>A command that has taken effect, as its client sees it: once, however often it was retried.</summary>
/// <param name="Command">What the generator returned.</param>
/// <param name="Result">What Apply returned the first time.</param>
public sealed record AppliedCommand(object Command, object? Result);
