using Veche.Api;
using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration;

/// <summary>Names unused settings that look like one that matters. The program does not apply them either, so the verdict stands.</summary>
internal static class NearMisses
{
    private const int MinLetters = 4;

    /// <summary>A name of this length may have two wrong letters, and a shorter one only one.</summary>
    private const int LongLetters = 10;

    public static void AddNotes(Dialect dialect, Reading reading)
    {
        (string Name, string Letters)[] known =
        [
            .. from name in dialect.OtherNames.Concat(reading.Sought)
               where name.Length >= MinLetters && !name.Contains(' ', StringComparison.Ordinal)
               select (name, LettersOf(name)),
        ];
        HashSet<Entry> ignored = [.. reading.Ignored];
        foreach (string key in reading.Keys)
        {
            if (reading.All(key).FirstOrDefault(ignored.Contains) is not { } entry)
            {
                continue;
            }

            IEnumerable<string> meant =
                from written in ((string[])[key, entry.Name, key.Split('.')[^1]]).Distinct()
                let letters = LettersOf(written)
                from name in known
                where written != name.Name && AreNear(letters, name.Letters)
                select name.Name;
            if (meant.FirstOrDefault() is { } nearest)
            {
                reading.Remark(entry, $"{string.Concat(entry.Name.Where(static letter => !char.IsControl(letter)))} is not used; did you mean {nearest}?");
            }
        }
    }

    private static bool AreNear(string written, string known)
    {
        int allowed = known.Length >= LongLetters ? 2 : 1;
        return Math.Abs(written.Length - known.Length) <= allowed && Spelling.Distance(written, known) <= allowed;
    }

    private static string LettersOf(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToLowerInvariant();
}
