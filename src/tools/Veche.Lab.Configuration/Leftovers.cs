using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Settings;

namespace Veche.Lab.Configuration;

/// <summary>Looks among what a dialect has not used for signs that the answer would be about defaults, and not about the user's set-up.</summary>
internal static class Leftovers
{
    public static void AddGaps(Dialect dialect, Reading reading)
    {
        foreach (Entry unread in reading.Documents.SelectMany(static document => document.Entries).Where(static entry => entry.Notation == Notation.Unread))
        {
            if (dialect.AssumptionFor(unread) is { } assumption)
            {
                reading.Assume($"{assumption} ({unread.Place})");
            }
            else
            {
                reading.Gap(unread, unread.Name);
            }
        }

        // Such as the values of a Helm chart, from which a tool makes the real file.
        HashSet<Entry> ignored = [.. reading.Ignored];
        foreach (Entry nested in ignored.Where(static entry => entry is { Notation: Notation.Yaml, Section.Length: > 0 }))
        {
            if (reading.Setup.Settings.Matching(nested.Name) is [not InertSetting and var setting] && !reading.IsSet(setting))
            {
                reading.Gap(nested, $"{nested.Name} is in a section where the program does not read it; move it, or use --set");
            }
        }

        foreach (IGrouping<string, Document> file in reading.Documents.Where(static document => !document.IsOverride).GroupBy(static document => document.Name))
        {
            if (!dialect.RecognizesName(file.Key) && file.All(document => !dialect.Recognizes(document) && ignored.IsSupersetOf(document.Entries)))
            {
                reading.Gap(null, $"nothing in {file.Key} shows that it configures this system; leave it out to judge the defaults", Doubt.Kept);
            }
        }
    }
}
