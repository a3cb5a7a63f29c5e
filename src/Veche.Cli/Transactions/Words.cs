using System.Globalization;
using System.Text;
using Veche.Cli.Input;
using Veche.Remote;
using Veche.Server.Options;

namespace Veche.Cli.Transactions;

/// <summary>Takes a line apart as etcdctl does: words between blanks, "…" with the escapes of a string in Go, '…' as it is.</summary>
internal static class Words
{
    private const string Escaped = "nrtabfv\"'\\";
    private const string Meant = "\n\r\t\a\b\f\v\"'\\";
    private const string Blanks = " \t\r\n\f\v";

    /// <exception cref="CommandFailedException">A quote is not closed, what follows a backslash means nothing, or a space is none.</exception>
    public static IReadOnlyList<string> Split(string line)
    {
        List<string> words = [];
        var word = new StringBuilder();
        bool inWord = false;
        for (int i = 0; i < line.Length; i++)
        {
            switch (line[i])
            {
                case '"' or '\'':
                    inWord = true;
                    i = Quoted(line, i, word);
                    break;
                case var blank when Blanks.Contains(blank, StringComparison.Ordinal):
                    if (inWord)
                    {
                        words.Add(word.ToString());
                        word.Clear();
                        inWord = false;
                    }

                    break;
                case var other when char.IsWhiteSpace(other):
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        $"character {i + 1} of '{line}' only looks like a space (U+{(int)other:X4}): type it again, or put quotes around what it belongs to");
                case var _ when !inWord && Typography.Problem(line[i..].Split(' ', '\t')[0]) is { } problem:
                    throw new CommandFailedException(
                        ExitCode.Usage, $"the word at character {i + 1} of '{line}' looks pasted: {problem}. If it is meant, put plain quotes around it");
                default:
                    inWord = true;
                    word.Append(line[i]);
                    break;
            }
        }

        if (inWord)
        {
            words.Add(word.ToString());
        }

        return words;
    }

    /// <summary>Reads a quoted part.</summary>
    /// <returns>Where its closing quote is.</returns>
    public static int Quoted(string line, int start, StringBuilder word)
    {
        char quote = line[start];
        for (int i = start + 1; i < line.Length; i++)
        {
            if (line[i] == quote)
            {
                return i;
            }

            if (quote == '"' && line[i] == '\\' && i + 1 < line.Length)
            {
                i += Escape(line, i + 1, word);
            }
            else
            {
                word.Append(line[i]);
            }
        }

        throw new CommandFailedException(ExitCode.Usage, $"a {quote} is not closed in: {line}");
    }

    /// <summary>Reads what follows a backslash.</summary>
    /// <returns>How long it is.</returns>
    private static int Escape(string line, int at, StringBuilder word)
    {
        int meant = Escaped.IndexOf(line[at], StringComparison.Ordinal);
        if (meant >= 0)
        {
            word.Append(Meant[meant]);
            return 1;
        }

        if (line[at] == 'x' && TryHex(line, at + 1, 2, out uint value))
        {
            word.Append(ByteText.OfByte((byte)value));
            return 3;
        }

        int digits = line[at] switch { 'u' => 4, 'U' => 8, _ => 0 };
        if (digits > 0 && TryHex(line, at + 1, digits, out value) && Rune.TryCreate(value, out Rune rune))
        {
            word.Append(rune.ToString());
            return 1 + digits;
        }

        // Three octal digits are a byte; \0 alone is a zero byte here.
        if (at + 2 < line.Length && line[at] is >= '0' and <= '3' && line[at + 1] is >= '0' and <= '7' && line[at + 2] is >= '0' and <= '7')
        {
            word.Append(ByteText.OfByte((byte)(((line[at] - '0') << 6) | ((line[at + 1] - '0') << 3) | (line[at + 2] - '0'))));
            return 3;
        }

        word.Append(line[at] == '0'
            ? '\0'
            : throw new CommandFailedException(
                ExitCode.Usage, $"\\{line[at]} is not a valid escape in {line}; use \\n \\r \\t \\\" \\' \\\\, \\xNN for a byte and \\uNNNN for a character"));
        return 1;
    }

    private static bool TryHex(string line, int start, int digits, out uint value)
    {
        value = 0;
        return start + digits <= line.Length
            && uint.TryParse(line.AsSpan(start, digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value);
    }
}
