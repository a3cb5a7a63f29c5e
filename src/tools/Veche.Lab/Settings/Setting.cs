using System.Globalization;

namespace Veche.Lab.Settings;

/// <summary>A setting as the system's own manual names it.</summary>
/// <param name="Name">The official name.</param>
/// <param name="Default">The official default, as text.</param>
/// <param name="Unit">What it is counted in; empty for none.</param>
/// <param name="Meaning">What it does in the laboratory, in one sentence.</param>
internal abstract record Setting(string Name, string Default, string Unit, string Meaning)
{
    /// <summary>What values there are, for a person.</summary>
    public abstract string Values { get; }

    /// <summary>True for a value that the setting can have.</summary>
    public abstract bool Accepts(string value);

    /// <summary>Other names that the system's manual has for it.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>True when a client chooses it for each request; false for a setting of the servers.</summary>
    public bool IsPerRequest { get; init; }

    /// <summary>Spellings that are accepted besides <see cref="Values"/>; empty for none.</summary>
    public virtual string OtherSpellings => string.Empty;

    /// <summary>The laboratory's spelling of a value, given any official one; null for a value that the setting cannot have.</summary>
    public virtual string? Normalize(string value) => Accepts(value) ? value : null;
}

/// <summary>A whole number within bounds.</summary>
internal sealed record NumberSetting(string Name, long Value, long Least, long Most, string Unit, string Meaning)
    : Setting(Name, Value.ToString(CultureInfo.InvariantCulture), Unit, Meaning)
{
    private static readonly (string Suffix, long Ms)[] TimeUnits = [("ms", 1), ("s", 1000), ("min", 60_000), ("m", 60_000), ("h", 3_600_000)];

    /// <summary>Words that stand for a number, such as <c>auto</c>. The number may be outside of the bounds.</summary>
    public IReadOnlyDictionary<string, long> Words { get; init; } = new Dictionary<string, long>();

    /// <inheritdoc/>
    public override string Values => string.Join(", ", Words.Keys.Prepend(string.Create(CultureInfo.InvariantCulture, $"{Least} to {Most}")));

    /// <inheritdoc/>
    public override bool Accepts(string value) => Normalize(value) is not null;

    /// <inheritdoc/>
    public override string? Normalize(string value) =>
        Words.Keys.FirstOrDefault(word => word.Equals(value, StringComparison.OrdinalIgnoreCase))
        ?? (Parse(value) is { } number && number >= Least && number <= Most ? number.ToString(CultureInfo.InvariantCulture) : null);

    /// <summary>A time may have a unit, as in <c>postgresql.conf</c> and <c>cassandra.yaml</c>.</summary>
    private long? Parse(string value)
    {
        if (long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number))
        {
            return number;
        }

        long unitMs = Unit switch { "ms" => 1, "s" => 1000, _ => 0 };
        foreach ((string suffix, long ms) in TimeUnits.Where(unit => unitMs > 0 && value.EndsWith(unit.Suffix, StringComparison.Ordinal)))
        {
            if (int.TryParse(value[..^suffix.Length], NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture, out int count) && count * ms % unitMs == 0)
            {
                return count * ms / unitMs;
            }
        }

        return null;
    }
}

/// <summary>One of several words, in upper or lower case.</summary>
internal sealed record ChoiceSetting(string Name, string Default, IReadOnlyList<string> Choices, string Meaning) : Setting(Name, Default, string.Empty, Meaning)
{
    /// <summary>Other official spellings, each with the choice that it means.</summary>
    public IReadOnlyList<(string Spelling, string Choice)> Synonyms { get; init; } = [];

    /// <inheritdoc/>
    public override string Values => string.Join(", ", Choices);

    /// <inheritdoc/>
    public override string OtherSpellings => string.Join(", ", Synonyms.Select(static synonym => synonym.Spelling));

    /// <summary>Rewrites a value that has a syntax of its own before it is looked up.</summary>
    internal Func<string, string> Simplify { get; init; } = static value => value;

    /// <inheritdoc/>
    public override bool Accepts(string value) => Normalize(value) is not null;

    /// <inheritdoc/>
    public override string? Normalize(string value) =>
        Choices.FirstOrDefault(choice => choice.Equals(Simplify(value), StringComparison.OrdinalIgnoreCase))
        ?? Synonyms.FirstOrDefault(synonym => synonym.Spelling.Equals(value, StringComparison.OrdinalIgnoreCase)).Choice;
}

/// <summary>On or off.</summary>
internal sealed record SwitchSetting(string Name, bool IsOn, string Meaning) : Setting(Name, IsOn ? "true" : "false", string.Empty, Meaning)
{
    /// <inheritdoc/>
    public override string Values => "true, false";

    /// <inheritdoc/>
    public override bool Accepts(string value) => Normalize(value) is not null;

    /// <inheritdoc/>
    public override string? Normalize(string value) => value.ToUpperInvariant() switch
    {
        "TRUE" or "YES" or "ON" or "1" => "true",
        "FALSE" or "NO" or "OFF" or "0" => "false",
        _ => null,
    };
}
