using Veche.Api;

namespace Veche.Server.Options.Settings;

/// <summary>Every setting there is: all of etcd 3.4 to 3.7, and Veche's own.</summary>
internal static class SettingTable
{
    /// <summary>In the order of the documentation.</summary>
    public static readonly IReadOnlyList<Setting> All =
    [
        .. ClusterSettings.All,
        .. StorageSettings.All,
        .. SecuritySettings.All,
        .. ObservabilitySettings.All,
        .. SettingsWithoutEffect.All,
    ];

    private static readonly Dictionary<string, Setting> ByName = All
        .SelectMany(static setting => setting.Aliases.Prepend(setting.Name).Select(name => (name, setting)))
        .ToDictionary(static pair => pair.name, static pair => pair.setting, StringComparer.Ordinal);

    /// <summary>Every name, with those that settings had in earlier versions.</summary>
    public static IEnumerable<string> Names => ByName.Keys;

    /// <summary>The setting with this name, by any of its names; null when there is none.</summary>
    public static Setting? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>An ignored setting for the operator's eyes, with etcd's own words where etcd gives it up too.</summary>
    public static string WhatIsIgnored(string name) => Find(name)?.Deprecated is { } deprecated
        ? $"{name} (--{name} is deprecated in {deprecated.In} and will be decommissioned in {deprecated.GoneIn}.)"
        : name;

    /// <summary>The known name nearest to one that was mistyped, or null when none is near.</summary>
    public static string? Nearest(string name) => ByName.ContainsKey($"veche-{name}") ? $"veche-{name}" : Nearest(name, ByName.Keys);

    /// <summary>The same among other names.</summary>
    public static string? Nearest(string name, IEnumerable<string> among)
    {
        string? nearest = among.MinBy(known => Spelling.Distance(name, known));
        return nearest is not null && Spelling.Distance(name, nearest) <= Math.Max(2, name.Length / 3) ? nearest : null;
    }
}
