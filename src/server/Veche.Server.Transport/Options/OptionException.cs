namespace Veche.Server.Options;

/// <summary>A setting makes no sense. The message says which, and what to do, in one line.</summary>
public sealed class OptionException(string message) : Exception(message);
