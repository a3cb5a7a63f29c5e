namespace Veche.Server.Standby;

/// <summary>A call to the source failed. The message says why and what to do, and has no secret in it.</summary>
internal sealed class SourceException(string message, Exception? cause = null) : Exception(message, cause);
