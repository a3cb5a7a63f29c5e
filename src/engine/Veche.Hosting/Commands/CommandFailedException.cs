namespace Veche.Hosting;

/// <summary>A command's handler has thrown, and all members skip it. It had no effect, and a retry under its key fails in the same way.</summary>
/// <param name="thrown">What the handler threw at this member; null for a retry. It is the inner exception.</param>
public sealed class CommandFailedException(Exception? thrown) : Exception(
    $"the command had no effect: its handler {(thrown is null ? "has thrown before" : $"threw {thrown.GetType().Name}: {thrown.Message}")}", thrown);
