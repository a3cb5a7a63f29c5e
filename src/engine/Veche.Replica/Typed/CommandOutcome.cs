namespace Veche.Replica;

/// <summary>What a <see cref="TypedStateMachine"/> did with a committed command.</summary>
public enum CommandStatus
{
    /// <summary>The handler ran.</summary>
    Applied,

    /// <summary>The request was applied earlier. The handler did not run, and the result is the first one.</summary>
    Duplicate,

    /// <summary>The request may have been applied earlier, and its result is no longer kept. The handler did not run.</summary>
    Expired,

    /// <summary>The request id was used for another kind of command. The handler did not run.</summary>
    Mismatch,

    /// <summary>Its handler has thrown, now or at an earlier attempt. The request has no effect.</summary>
    Failed,
}

/// <summary>The result that a <see cref="TypedStateMachine"/> sets for each typed command. It is equal at every member.</summary>
/// <param name="Status">Whether the handler ran.</param>
/// <param name="Result">The serialized result; empty when there is none.</param>
public sealed record CommandOutcome(CommandStatus Status, ReadOnlyMemory<byte> Result)
{
    /// <summary>The largest session id that has expired; set for <see cref="CommandStatus.Expired"/>. A new session needs a larger one.</summary>
    internal Guid ExpiredThrough { get; init; }

    /// <summary>Compares the status and the bytes of the result.</summary>
    public bool Equals(CommandOutcome? other) => other is not null && Status == other.Status && Result.Span.SequenceEqual(other.Result.Span);

    /// <inheritdoc/>
    public override int GetHashCode() => (Result.Length * 4) + (int)Status;

    /// <summary>The status, and the result as UTF-8 text.</summary>
    public override string ToString() => Result.IsEmpty ? $"{Status}" : $"{Status} {System.Text.Encoding.UTF8.GetString(Result.Span)}";
}
