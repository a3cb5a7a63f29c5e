using Veche.Server.Options.Settings;

namespace Veche.Server.Options.Sources;

/// <summary>Settings in the environment: their names in capitals with underscores, after <c>VECHE_</c> or <c>ETCD_</c>.</summary>
internal static class EnvironmentSource
{
    /// <summary>Before etcd's names: whoever says it to Veche alone means it.</summary>
    public const string OwnPrefix = "VECHE_";

    /// <summary>Before the names that etcd reads too.</summary>
    public const string EtcdPrefix = "ETCD_";

    /// <summary>Images of etcd carry their version there, and etcd itself reads the other one: neither is a setting.</summary>
    private static readonly HashSet<string> NoSettings = ["ETCD_VERSION", "ETCD_UNSUPPORTED_ARCH"];

    /// <exception cref="OptionException">Two names of one setting have different values.</exception>
    public static SettingSource Read(string prefix, Func<string, string?> environment)
    {
        var source = new SettingSource();
        foreach (string name in SettingTable.Names)
        {
            string variable = VariableOf(prefix, name);
            if (!NoSettings.Contains(variable) && environment(variable) is { } value && !SettingSource.IsNothing(value))
            {
                Setting setting = SettingTable.Find(name)!;
                source.Add(setting, SettingSource.NotPasted(setting, value.Trim(), variable), variable);
            }
        }

        return source;
    }

    /// <summary>What to say about variables that look like settings and are none; null for nothing.</summary>
    public static string? Unknown(IEnumerable<string> variables)
    {
        HashSet<string> known =
        [
            .. NoSettings,
            .. SettingTable.Names.Select(static name => VariableOf(OwnPrefix, name)),
            .. SettingTable.Names.Select(static name => VariableOf(EtcdPrefix, name)),
        ];
        string[] unknown = [.. variables.Where(name => !known.Contains(name)).Order(StringComparer.Ordinal).Select(Describe).OfType<string>()];
        return unknown.Length == 0 ? null : $"ignoring unknown environment variables: {string.Join(", ", unknown)}";
    }

    private static string? Describe(string variable)
    {
        string? prefix = new[] { EtcdPrefix, OwnPrefix }.FirstOrDefault(known => variable.StartsWith(known, StringComparison.Ordinal));
        if (prefix is null)
        {
            return null;
        }

        string? nearest = SettingTable.Nearest(variable[prefix.Length..].Replace('_', '-').ToLowerInvariant());

        // Other programs of this project have variables of their own; there only what looks mistyped is worth a word.
        return nearest is not null ? $"{variable} (did you mean {VariableOf(prefix, nearest)}?)" : prefix == EtcdPrefix ? variable : null;
    }

    private static string VariableOf(string prefix, string name) => prefix + name.Replace('-', '_').ToUpperInvariant();
}
