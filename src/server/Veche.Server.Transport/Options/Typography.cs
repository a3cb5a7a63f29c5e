using System.Globalization;

namespace Veche.Server.Options;

/// <summary>
/// What web pages, chats and word processors make of dashes and quotes. A shell takes these characters for ordinary text, so a pasted option becomes an
/// argument, and pasted quotes become part of a name.
/// </summary>
internal static class Typography
{
    private const string Dashes = "\u2010\u2011\u2012\u2013\u2014\u2015\u2212\ufe58\ufe63\uff0d";
    private const string Quotes = "\u2018\u2019\u201a\u201b\u201c\u201d\u201e\u201f\u00ab\u00bb\uff02\uff07";

    /// <summary>Why a word looks pasted, as a clause about it; null when it does not. It does not repeat the word, which may be a secret.</summary>
    public static string? Problem(string word)
    {
        string visible = string.Concat(word.SkipWhile(IsInvisible));
        if (visible.Length == 0 || visible.Contains(' ', StringComparison.Ordinal))
        {
            // A word with a space inside was quoted for the shell, so it is meant as text.
            return null;
        }

        string dashes = string.Concat(visible.TakeWhile(static one => one == '-' || Dashes.Contains(one, StringComparison.Ordinal)));
        bool looksLikeOption = dashes.Length > 0 && (dashes.Length == visible.Length || char.IsAsciiLetterOrDigit(visible[dashes.Length]));
        return Quotes.Contains(visible[0], StringComparison.Ordinal)
                ? $"it begins with a typographic quote ({Code(visible[0])}); type plain quotes, or none"
            : looksLikeOption && dashes.Trim('-') is [char dash, ..]
                ? $"it begins with a typographic dash ({Code(dash)}); type plain hyphens, as in --name"
            : looksLikeOption && visible.Length < word.Length && dashes.Length > 1
                ? $"it begins with an invisible character ({Code(word[0])}) before the hyphens; type it again"
            : null;
    }

    private static bool IsInvisible(char character) => char.IsWhiteSpace(character) || char.GetUnicodeCategory(character) == UnicodeCategory.Format;

    private static string Code(char character) => $"U+{(int)character:X4}";
}
