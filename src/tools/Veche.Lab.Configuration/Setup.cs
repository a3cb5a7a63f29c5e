using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Settings;
using Veche.Lab.Systems;

namespace Veche.Lab.Configuration;

/// <summary>A user's configuration in the terms of a model.</summary>
internal sealed class Setup(LabSystem system)
{
    public const int MaxServers = 7;

    public LabSystem System => system;

    public SettingValues Settings { get; set; } = system.With([]);

    public int Servers { get; set; } = 3;

    public List<UsedSetting> Used { get; } = [];

    public List<string> Assumed { get; } = [];

    /// <summary>What the user may not expect, and that leaves no finding in doubt.</summary>
    public List<string> Notes { get; } = [];

    public List<Gap> Gaps { get; } = [];

    public List<Guess> Guesses { get; } = [];

    /// <summary>Whatever is unknown, a machine that dies takes acknowledged writes with it.</summary>
    public bool LosesWithAMachine { get; set; }

    /// <summary>Settings of the model that this installation does not have, and that no cure may use.</summary>
    public List<string> Unavailable { get; } = [];

    /// <summary>Where its servers are defined; null without a file.</summary>
    public Entry? Origin { get; set; }

    /// <summary>The services or workloads that run its servers.</summary>
    public string[] ServerNames { get; set; } = [];

    public bool IsInDoubt => Gaps.Count > 0;

    /// <summary>How many settings have no bearing on the answer.</summary>
    public int Ignored { get; set; }

    /// <summary>Writes a setting of the model and its value as the user's files would.</summary>
    public Func<string, string, Edit> Spell { get; set; } = static (name, value) => new Edit("--set", $"{name}={value}");
}

/// <summary>A setting that the runs use, by the model's name and value.</summary>
internal sealed record UsedSetting(string Name, string Value, string File, int? Line)
{
    /// <summary>Its name in the file, where that is complete without a section; otherwise the model's.</summary>
    public string WrittenAs { get; init; } = Name;
}
