namespace Veche.Replica.Start;

/// <summary>The cause of a refused start when the log and the state are from different times, as in a copy of a running member.</summary>
internal sealed class FilesMismatchException() : Exception("The log and the state do not fit each other.");
