namespace Veche.Replica.Start;

/// <summary>A member must not start on what its directory holds. The message says why, and what to do.</summary>
internal sealed class StartRefusedException(string message, Exception? inner = null) : Exception(message, inner);
