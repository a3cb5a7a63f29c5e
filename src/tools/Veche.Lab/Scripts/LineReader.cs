using System.Globalization;

namespace Veche.Lab.Scripts;

/// <summary>The words of a line, one after the other. Keywords and names are read in upper or lower case.</summary>
internal sealed class LineReader(string[] words, IReadOnlyList<string> processes, int servers)
{
    /// <summary>No time in a script, nor the whole script, is longer.</summary>
    public const long LongestNs = 100_000_000_000_000;

    private int _next;

    /// <summary>The keyword that comes next; null at the end.</summary>
    public string? Peek => _next < words.Length ? Lower(words[_next]) : null;

    /// <summary>Takes a keyword.</summary>
    public string Next() => Lower(Text());

    /// <summary>Takes a key or a value, as it is written.</summary>
    public string Text() => _next < words.Length ? words[_next++] : throw new LabException($"something is missing after '{words[^1]}'");

    public void Expect(string word)
    {
        string next = Next();
        if (next != word)
        {
            throw new LabException($"expected '{word}', not '{next}'");
        }
    }

    public void End()
    {
        if (Peek is { } more)
        {
            throw new LabException($"'{more}' is too much; write one step a line");
        }
    }

    /// <summary>One or several targets: <c>1,2</c>, <c>1, 2</c>, or as the output names them, <c>server 1, server 2</c>.</summary>
    public Target Whom()
    {
        string text = Next();
        while (Peek is { } next && (text.EndsWith(',') || next.StartsWith(',') || IsNumberOf(text.Split(',')[^1], next)))
        {
            text += Next();
        }

        // Every system's servers may be called "server".
        text = string.Join(',', text.Split(',').Select(static part => part.StartsWith("server", StringComparison.Ordinal) && char.IsAsciiDigit(part[^1]) ? part[6..] : part));
        if (Target.IsKnown(text, processes, servers))
        {
            return new Target(text);
        }

        string names = string.Join(", ", processes.Select(static name => name.Replace(" ", string.Empty, StringComparison.Ordinal)));
        throw new LabException(string.Create(
            CultureInfo.InvariantCulture,
            $"'{text}' names no server here; there are leader, follower, followers, others, all, everything, it, dc1, 1 to {servers}, {names}"));
    }

    /// <summary>A time such as 10s, 1.5 s, 200ms, 2m or 1h, in nanoseconds.</summary>
    public long Time(bool orNegative = false)
    {
        string word = Next();
        if (!char.IsLetter(word[^1]) && Peek is { } unit && UnitNs(unit) > 0)
        {
            word += Next();
        }

        string number = string.Concat(word.TakeWhile(static letter => !char.IsLetter(letter)));
        long unitNs = UnitNs(word[number.Length..]);
        const NumberStyles Style = NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign;
        if (unitNs == 0 || !double.TryParse(number, Style, CultureInfo.InvariantCulture, out double roughly))
        {
            throw new LabException($"'{word}' is no time; write it as 10s, 1.5s, 200ms or 2m");
        }

        // Decimal, so that a moment that was written down is that moment again, to the nanosecond.
        return Math.Abs(roughly) * unitNs > LongestNs ? throw new LabException($"'{word}' is too long; a time is at most {Moment.Seconds(LongestNs)}")
            : roughly < 0 && !orNegative ? throw new LabException($"'{word}' is negative; only shift-clock takes a negative time")
            : (long)(decimal.Parse(number, Style, CultureInfo.InvariantCulture) * unitNs);
    }

    private static string Lower(string word) => word.Any(char.IsUpper) ? string.Concat(word.Select(char.ToLowerInvariant)) : word;

    private static long UnitNs(string unit) => unit switch
    {
        "us" => 1_000,
        "ms" => 1_000_000,
        "s" or "sec" or "second" or "seconds" => 1_000_000_000,
        "m" or "min" or "minute" or "minutes" => 60_000_000_000,
        "h" or "hour" or "hours" => 3_600_000_000_000,
        _ => 0,
    };

    private bool IsNumberOf(string kind, string next) =>
        char.IsAsciiDigit(next[0]) && (kind == "server" || processes.Contains($"{kind} {next.Split(',')[0]}"));
}
