using Veche.Server.Options.Settings;

namespace Veche.Server.Options.Sources;

/// <summary>A value as somebody gave it.</summary>
/// <param name="Value">The text; empty counts as not given.</param>
/// <param name="Shown">How a message names it: <c>--name</c>, <c>ETCD_NAME</c>, or <c>'name'</c> in a file.</param>
internal readonly record struct GivenValue(string Value, string Shown);

/// <summary>What one place says: the command line, the environment, or a file.</summary>
internal sealed class SettingSource
{
    private readonly Dictionary<string, GivenValue> _values = new(StringComparer.Ordinal);

    /// <summary>By the names of the settings, whatever name they were given by.</summary>
    public IReadOnlyDictionary<string, GivenValue> Values => _values;

    /// <summary>Takes a value. The same name again replaces it, as on etcd's command line, unless the setting accumulates.</summary>
    /// <exception cref="OptionException">The setting has another value by another of its names.</exception>
    public void Add(Setting setting, string value, string shown)
    {
        if (_values.TryGetValue(setting.Name, out GivenValue earlier) && earlier.Shown != shown && earlier.Value != value)
        {
            throw new OptionException($"{earlier.Shown} and {shown} are the same setting and have different values, "
                + $"'{earlier.Value}' and '{value}'; give only one");
        }

        _values[setting.Name] = new GivenValue(setting.Accumulates && earlier.Shown == shown ? $"{earlier.Value};{value}" : value, shown);
    }

    /// <summary>The value, unless it begins with a typographic quote or dash. A password may; paths are judged by <see cref="Paths"/>.</summary>
    /// <exception cref="OptionException">It does.</exception>
    public static string NotPasted(Setting setting, string value, string shown) =>
        setting.Name != "discovery-password" && !Path.Exists(value) && Typography.Problem(value.Split(' ')[0]) is { } problem
            ? throw new OptionException($"the value of {shown} looks pasted: {problem}")
            : value;

    /// <summary>All places together; what an earlier one has, the later ones do not change.</summary>
    public static Dictionary<string, GivenValue> Merge(params IEnumerable<SettingSource> sources)
    {
        Dictionary<string, GivenValue> merged = new(StringComparer.Ordinal);
        foreach ((string name, GivenValue value) in sources.SelectMany(static source => source._values))
        {
            merged.TryAdd(name, value);
        }

        return merged;
    }

    /// <summary>What stands for nothing in files and environments: a setting with such a value was not given.</summary>
    public static bool IsNothing(string? value) => value?.Trim() is null or "" or "~" or "null" or "Null" or "NULL";
}
