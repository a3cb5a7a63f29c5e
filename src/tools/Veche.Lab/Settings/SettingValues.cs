using System.Globalization;

namespace Veche.Lab.Settings;

/// <summary>What the settings of a system are in a run: those that were given, and the defaults.</summary>
internal sealed class SettingValues
{
    private readonly IReadOnlyList<Setting> _known;
    private readonly SortedDictionary<string, string> _given;

    /// <summary>Parsed once: nodes read their settings for every message.</summary>
    private readonly Dictionary<Setting, (string Text, long Number)> _values = new(ReferenceEqualityComparer.Instance);

    /// <summary>All defaults.</summary>
    public SettingValues(IReadOnlyList<Setting> known)
        : this(known, new SortedDictionary<string, string>(StringComparer.Ordinal))
    {
    }

    private SettingValues(IReadOnlyList<Setting> known, SortedDictionary<string, string> given)
    {
        _known = known;
        _given = given;
        foreach (Setting setting in known)
        {
            _values[setting] = Parse(setting);
        }
    }

    /// <summary>Those that differ from the default, by name.</summary>
    public IReadOnlyDictionary<string, string> Given => _given;

    /// <summary>A note for each given setting that changes no run.</summary>
    public IEnumerable<Interaction> Inert =>
        from setting in _known.OfType<InertSetting>()
        where _given.ContainsKey(setting.Name)
        select new Interaction($"{setting.Name} has no effect here: {setting.Why}");

    /// <summary>A number.</summary>
    public long this[NumberSetting setting] => ValueOf(setting).Number;

    /// <summary>A word.</summary>
    public string this[ChoiceSetting setting] => ValueOf(setting).Text;

    /// <summary>On or off.</summary>
    public bool this[SwitchSetting setting] => ValueOf(setting).Text == "true";

    /// <summary>The same with one setting changed.</summary>
    /// <exception cref="LabException">There is no such setting, or it cannot be that.</exception>
    public SettingValues With(string name, string value) => Named(name).Aggregate(this, (values, setting) => values.With(setting, value));

    /// <summary>The same with several changed.</summary>
    public SettingValues With(IEnumerable<KeyValuePair<string, string>> changes) =>
        changes.Aggregate(this, static (values, change) => values.With(change.Key, change.Value));

    /// <summary>What differs from the default, as it is given on the command line.</summary>
    public override string ToString() => string.Join(' ', _given.Select(static given => $"{given.Key}={given.Value}"));

    /// <summary>By any of its official names, in upper or lower case, also as a flag with two dashes.</summary>
    /// <exception cref="LabException">There is no such setting.</exception>
    internal Setting Find(string name) => Named(name)[0];

    internal string TextOf(Setting setting) => ValueOf(setting).Text;

    /// <summary>An alias may stand for several, as Cassandra's CL does for reads and writes.</summary>
    internal Setting[] Matching(string name) =>
        [.. _known.Where(known => known.Aliases.Prepend(known.Name).Contains(name.Trim().TrimStart('-'), StringComparer.OrdinalIgnoreCase))];

    /// <summary>Only a single word is repeated in a message: more may be the rest of a line, with a password in it.</summary>
    private static string Refused(string? value) =>
        value?.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.') == true ? $", not '{value}'" : string.Empty;

    private Setting[] Named(string name)
    {
        Setting[] named = Matching(name);
        return named.Length > 0
            ? named
            : throw new LabException($"there is no setting '{name}'; there are {string.Join(", ", _known.Select(static known => known.Name))}");
    }

    private SettingValues With(Setting setting, string value)
    {
        value = setting.Normalize((value ?? string.Empty).Trim().Trim('"', '\''))
            ?? throw new LabException($"{setting.Name} is {setting.Values}{Refused(value)}");
        string name = setting.Name;
        var given = new SortedDictionary<string, string>(_given, StringComparer.Ordinal) { [name] = value };
        if (value == setting.Default)
        {
            given.Remove(name);
        }

        return new SettingValues(_known, given);
    }

    private (string Text, long Number) ValueOf(Setting setting) => _values.TryGetValue(setting, out (string, long) value) ? value : Parse(setting);

    private (string Text, long Number) Parse(Setting setting)
    {
        string text = _given.GetValueOrDefault(setting.Name, setting.Default);
        return (text, setting is not NumberSetting number ? 0
            : number.Words.TryGetValue(text, out long meant) ? meant
            : long.Parse(text, CultureInfo.InvariantCulture));
    }
}
