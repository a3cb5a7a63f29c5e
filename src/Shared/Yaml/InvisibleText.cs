namespace Veche.Yaml;

/// <summary>Characters that keep a text from being YAML, and that its author cannot see.</summary>
internal static class InvisibleText
{
    private const char NoBreakSpace = '\u00a0';

    /// <summary>Why a text is not YAML although it looks as if it were; null when nothing invisible is in the way.</summary>
    /// <param name="text">The whole file.</param>
    /// <param name="lastLine">The last line that may be to blame, from 1.</param>
    public static string? InvisibleTrouble(string text, long lastLine)
    {
        string[] lines = text.Split('\n');
        for (int i = 0; i < Math.Min(lines.Length, lastLine); i++)
        {
            string content = lines[i].Split('#')[0];
            if (content.AsSpan(0, content.Length - content.TrimStart().Length).Contains('\t'))
            {
                return $"line {i + 1} begins with a tab; YAML requires spaces";
            }

            if (content.Contains(NoBreakSpace, StringComparison.Ordinal))
            {
                return HasNoBreakSpace(i + 1);
            }
        }

        return null;
    }

    /// <summary>True for text in which a space is none, as it comes from web pages and text processors.</summary>
    public static bool IsWithNoBreakSpace(string? text) => text?.Contains(NoBreakSpace, StringComparison.Ordinal) == true;

    public static string HasNoBreakSpace(long line) => $"line {line} has a no-break space, which only looks like a space; retype it";
}
