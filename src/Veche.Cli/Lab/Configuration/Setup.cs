using Veche.Cli.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Settings;
using Veche.Lab.Systems;

namespace Veche.Cli.Lab.Configuration;

/// <summary>A user's configuration in the terms of a model.</summary>
internal sealed class Setup(LabSystem system)
{
    public LabSystem System => system;

    public SettingValues Settings { get; set; } = system.With([]);

    public int Servers { get; set; } = 3;

    public List<UsedSetting> Used { get; } = [];

    public List<string> Assumed { get; } = [];

    /// <summary>What the user may not expect, and that leaves no finding in doubt.</summary>
    public List<string> Notes { get; } = [];

    public List<Gap> Gaps { get; } = [];

    public bool IsInDoubt => Gaps.Count > 0;

    /// <summary>How many settings have no bearing on the answer.</summary>
    public int Ignored { get; set; }

    /// <summary>Writes a setting of the model and its value as the user's files would.</summary>
    public Func<string, string, Edit> Spell { get; set; } = static (name, value) => new Edit("--set", $"{name}={value}");

    /// <summary>Tells what the runs rest on, for commands whose answer has no place for it.</summary>
    public void WriteNotes(TextWriter error)
    {
        if (Assumed.Count > 0)
        {
            error.WriteWrapped(string.Join("; ", Assumed.Distinct()), "assumed: ");
        }

        if (Ignored > 0)
        {
            error.WriteLine($"note: settings without a bearing on the runs: {Ignored}");
        }

        Notes.ForEach(note => error.WriteWrapped(note, "note: "));
        foreach (Gap gap in Gaps.Distinct())
        {
            error.WriteWrapped(gap.Text, "unknown: ");
        }
    }
}

/// <summary>A setting that the runs use, by the model's name and value.</summary>
internal sealed record UsedSetting(string Name, string Value, string File, int? Line)
{
    /// <summary>Its name in the file, where that is complete without a section; otherwise the model's.</summary>
    public string WrittenAs { get; init; } = Name;
}
