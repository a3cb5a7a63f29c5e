using Veche.Lab.Assessing;
using Veche.Lab.Configuration;

namespace Veche.Cli.Lab;

internal static class SetupNotes
{
    /// <summary>Tells what the runs rest on, for commands whose answer has no place for it.</summary>
    public static void WriteNotes(this Setup setup, TextWriter error)
    {
        if (setup.Assumed.Count > 0)
        {
            error.WriteWrapped(string.Join("; ", setup.Assumed.Distinct()), "assumed: ");
        }

        if (setup.Ignored > 0)
        {
            error.WriteLine($"note: settings without a bearing on the runs: {setup.Ignored}");
        }

        setup.Notes.ForEach(note => error.WriteWrapped(note, "note: "));
        foreach (Gap gap in setup.Gaps.Distinct())
        {
            error.WriteWrapped(gap.Text, "unknown: ");
        }
    }
}
