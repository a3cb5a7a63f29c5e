namespace Veche.Hosting;

/// <summary>A committed entry whose handler has thrown, or does not return. The member keeps its log and votes, but applies nothing from there on.</summary>
public sealed class StuckEntry
{
    internal StuckEntry(long index, string command, ReadOnlyMemory<byte> content, Exception exception, string advice)
    {
        Index = index;
        Command = command;
        Content = content;
        Exception = exception;
        Advice = advice;
    }

    /// <summary>Its index in the log, for <see cref="ReplicaHost.SkipAsync"/>.</summary>
    public long Index { get; }

    /// <summary>The command's name; <c>$activation</c> for a migration, and <c>$bytes</c> for a command of plain bytes.</summary>
    public string Command { get; }

    /// <summary>The serialized command. It is never logged.</summary>
    public ReadOnlyMemory<byte> Content { get; }

    /// <summary>What the handler threw at this member.</summary>
    public Exception Exception { get; }

    /// <summary>Why the members have not skipped it themselves, and what to do.</summary>
    public string Advice { get; }

    /// <summary>Describes the entry, without its content and the exception's message, which may hold user data.</summary>
    public override string ToString() => $"the command '{Command}' at index {Index} threw {Exception.GetType().Name}. {Advice}";
}
