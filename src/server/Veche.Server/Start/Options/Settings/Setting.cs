namespace Veche.Server.Options.Settings;

/// <summary>One setting: everything that is said about it, once. Help, documentation and parser read it here.</summary>
/// <param name="Name">Without dashes; in the newest version of etcd where etcd has it.</param>
/// <param name="Form">What its value looks like.</param>
/// <param name="Group">Where help and documentation list it.</param>
/// <param name="Since">The first version of etcd, from 3.4 on, that knows it by any of its names; null for Veche's own.</param>
/// <param name="Help">What it does here, in one line; in <see cref="SettingGroup.WithoutEffect"/> why it does nothing.</param>
internal sealed record Setting(string Name, SettingForm Form, SettingGroup Group, string? Since, string Help)
{
    /// <summary>Other names for the same.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>The page of the documentation that says more; null for none.</summary>
    public string? See { get; init; }

    /// <summary>The version of etcd that calls it deprecated, and the one that no longer has it; null while it has a future.</summary>
    public (string In, string GoneIn)? Deprecated { get; init; }

    /// <summary>Its value is a list of rules with semicolons between them, and a repeated flag adds to it.</summary>
    public bool Accumulates { get; init; }

    /// <summary>Accepted, and does nothing.</summary>
    public bool IsIgnored => Group == SettingGroup.WithoutEffect;

    /// <summary>May stand on the command line without a value, for true.</summary>
    public bool IsSwitch => Form == SettingForm.Switch;
}

/// <summary>What the value of a setting looks like.</summary>
internal enum SettingForm
{
    /// <summary>Anything.</summary>
    Text,

    /// <summary>True or false.</summary>
    Switch,

    /// <summary>A whole number.</summary>
    Number,

    /// <summary>A time such as 10m; in a file also a number of nanoseconds.</summary>
    Duration,

    /// <summary>Several values with commas between them; in a file also a list.</summary>
    List,
}

/// <summary>Settings that a reader looks for together, in the order of the documentation.</summary>
internal enum SettingGroup
{
    /// <summary>What nearly everybody sets.</summary>
    FirstSteps,

    /// <summary>Where a member listens, and what it tells others.</summary>
    Addresses,

    /// <summary>Who the members are.</summary>
    Cluster,

    /// <summary>Finding the members.</summary>
    Discovery,

    /// <summary>Intervals and limits of time.</summary>
    Timing,

    /// <summary>Data, its size and its checks.</summary>
    Storage,

    /// <summary>Certificates.</summary>
    Certificates,

    /// <summary>Who clients are.</summary>
    Users,

    /// <summary>What reads show and writes wait for.</summary>
    ReadsAndWrites,

    /// <summary>Logs, metrics and trails.</summary>
    Observability,

    /// <summary>Known to etcd, without a meaning here.</summary>
    WithoutEffect,
}
