namespace Veche.Replica.Failures;

/// <summary>In a batch, the result of a command that is skipped. The state machine sees an empty entry in its place.</summary>
/// <param name="Data">The command.</param>
/// <param name="Cause">What its handler threw in this process; null when it has not run.</param>
internal sealed record SkippedCommand(ReadOnlyMemory<byte> Data, Exception? Cause);
