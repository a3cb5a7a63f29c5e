namespace Veche.Lab.Settings;

/// <summary>One setting changes or disables another, or cannot work with this number of servers.</summary>
/// <param name="Note">What happens, in one sentence.</param>
internal sealed record Interaction(string Note)
{
    /// <summary>The values that the servers use instead of those that were given.</summary>
    public IReadOnlyDictionary<string, string> Overrides { get; init; } = new Dictionary<string, string>();
}
