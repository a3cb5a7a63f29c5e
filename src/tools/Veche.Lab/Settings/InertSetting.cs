namespace Veche.Lab.Settings;

/// <summary>A setting of the real system that changes no run. It is accepted with a note, so that a configuration can be entered as it is written.</summary>
/// <param name="Name">The official name.</param>
/// <param name="Why">Why it has no effect, or what to set instead.</param>
internal sealed record InertSetting(string Name, string Why) : Setting(Name, "unset", string.Empty, $"No effect here: {Why}.")
{
    internal const string NoLoad = "the laboratory has no load, and logs and buffers have no limit";
    internal const string FixedPatience = "every client gives up after 5 s";
    internal const string NoRetries = "clients never retry a write that may have happened";

    /// <summary>A setting that has the same values; null for an amount, such as 10, 16KB or 5min.</summary>
    internal Setting? Like { get; init; }

    /// <summary>Its value is a name, so any text will do.</summary>
    internal bool IsName { get; init; }

    internal static Setting Switch { get; } = new SwitchSetting(string.Empty, false, string.Empty);

    /// <inheritdoc/>
    public override string Values => IsName ? "a name" : Like?.Values ?? "a number, with or without a unit";

    /// <inheritdoc/>
    public override bool Accepts(string value) => Normalize(value) is not null;

    /// <inheritdoc/>
    public override string? Normalize(string value) =>
        value == Default || IsName || (Like is null && value is [>= '0' and <= '9', ..] && value.All(char.IsAsciiLetterOrDigit))
            ? value
            : Like?.Normalize(value);

    internal static IEnumerable<Setting> Amounts(string why, params string[] names) => names.Select(name => new InertSetting(name, why));
}
