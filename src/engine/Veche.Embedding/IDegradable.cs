namespace Veche.Embedding;

/// <summary>A state machine that knows of troubles which its member does not.</summary>
internal interface IDegradable
{
    /// <summary>What keeps some calls from succeeding; null when nothing does. For any thread.</summary>
    string? Degradation { get; }

    /// <summary>Why all calls are refused, as whole sentences; null when they are not. For any thread.</summary>
    string? Refusal { get; }
}
