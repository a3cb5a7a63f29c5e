using System.Globalization;
using System.Text;

namespace Veche;

/// <summary>Text that a client chose, for a terminal or a log.</summary>
internal static class SafeText
{
    private const int MaxNameChars = 256;

    /// <summary>Escaped, and cut after 256 characters.</summary>
    public static string Name(string? text)
    {
        if (text is not { Length: > MaxNameChars })
        {
            return Escape(text ?? string.Empty);
        }

        int end = char.IsHighSurrogate(text[MaxNameChars - 1]) ? MaxNameChars - 1 : MaxNameChars;
        return string.Create(CultureInfo.InvariantCulture, $"{Escape(text[..end])}... ({text.Length} characters)");
    }

    /// <summary>As one word of a shell command.</summary>
    public static string Quote(string word) => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    /// <summary>Escapes what moves the cursor, ends the line or changes the direction of writing.</summary>
    public static string Escape(string text)
    {
        var safe = new StringBuilder(text.Length);
        foreach (char character in text)
        {
            if (char.IsControl(character))
            {
                safe.Append(CultureInfo.InvariantCulture, $"\\x{(int)character:x2}");
            }
            else if (character is (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069'))
            {
                safe.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
            }
            else
            {
                safe.Append(character);
            }
        }

        return safe.ToString();
    }
}
