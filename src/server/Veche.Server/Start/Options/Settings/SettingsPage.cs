using System.Globalization;
using System.Text;

namespace Veche.Server.Options.Settings;

/// <summary>The settings as people read them: the help of the command, and the tables of docs/configuration.md.</summary>
internal static class SettingsPage
{
    private const string Begin = "<!-- settings: ";
    private const string End = "<!-- end of settings -->";

    /// <summary>What <c>--help</c> prints.</summary>
    public static string Help
    {
        get
        {
            var text = new StringBuilder();
            foreach (IGrouping<SettingGroup, Setting> group in ByGroup())
            {
                text.Append(text.Length > 0 ? "\n" : string.Empty).Append(TitleOf(group.Key)).Append(":\n");
                foreach (Setting setting in group)
                {
                    text.Append(CultureInfo.InvariantCulture, $"  --{setting.Name,-46} {setting.Help}\n");
                }
            }

            return text.ToString().TrimEnd('\n');
        }
    }

    /// <summary>The page with each of its tables as it should be. A table stands between a comment that names its group and one that ends it.</summary>
    public static string WithTables(string page)
    {
        foreach (IGrouping<SettingGroup, Setting> group in ByGroup())
        {
            string begin = $"{Begin}{TitleOf(group.Key)} -->";
            int start = page.IndexOf(begin, StringComparison.Ordinal);
            int end = start < 0 ? -1 : page.IndexOf(End, start, StringComparison.Ordinal);
            if (end < 0)
            {
                throw new FormatException($"the page has no table for '{TitleOf(group.Key)}': it stands between '{begin}' and '{End}'");
            }

            page = $"{page[..(start + begin.Length)]}\n{Table(group)}{page[end..]}";
        }

        return page;
    }

    private static IEnumerable<IGrouping<SettingGroup, Setting>> ByGroup() =>
        SettingTable.All.GroupBy(static setting => setting.Group).OrderBy(static group => group.Key);

    private static string TitleOf(SettingGroup group) => group switch
    {
        SettingGroup.FirstSteps => "First steps",
        SettingGroup.Storage => "Storage and limits",
        SettingGroup.Certificates => "TLS",
        SettingGroup.ReadsAndWrites => "Reads and writes",
        SettingGroup.WithoutEffect => "Accepted without effect",
        _ => group.ToString(),
    };

    private static string Table(IGrouping<SettingGroup, Setting> group)
    {
        var text = new StringBuilder($"| flag | {(group.Key == SettingGroup.WithoutEffect ? "why" : "meaning")} | etcd |\n|---|---|---|\n");

        // Flags without effect share a row when their reason is the same.
        bool sharesRows = group.Key == SettingGroup.WithoutEffect;
        foreach (IEnumerable<Setting> row in group.GroupBy(one => (sharesRows ? one.Help : one.Name, one.Since, one.See)))
        {
            Setting setting = row.First();
            string names = string.Join(", ", row.SelectMany(static one => one.Aliases.Prepend(one.Name)).Select(static name => $"`--{name}`"));
            string see = setting.See is { } page ? $"; see [{page.Split('.')[0]}]({page})" : string.Empty;
            text.Append(CultureInfo.InvariantCulture, $"| {names} | {setting.Help}{see} | {setting.Since ?? "no"} |\n");
        }

        return text.ToString();
    }
}
