using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Veche.Server.Options;

namespace Veche.Cli.Input;

/// <summary>
/// Makes every command read paths and durations alike. An option or argument means the same in all commands, so its name decides: a new command gets
/// this without asking.
/// </summary>
internal static class TypedValues
{
    /// <summary>About thirty years.</summary>
    private const double MaxSeconds = 1e9;

    private static readonly string[] PathNames =
    [
        "file", "dir", "history", "archive", "--from", "--data-dir", "--key-file", "--dest-cacert", "--dest-cert", "--dest-key", "--report", "--script",
        "--trace-out", "--snapshot", "--audit-dir",
    ];

    /// <summary>Numbers that count a unit of time. They also take a duration.</summary>
    private static readonly Dictionary<string, (TimeSpan Length, string Name)> Units = new(StringComparer.Ordinal)
    {
        ["TTL"] = (TimeSpan.FromSeconds(1), "seconds"),
        ["--ttl"] = (TimeSpan.FromSeconds(1), "seconds"),
        ["--time-limit"] = (TimeSpan.FromSeconds(1), "seconds"),
        ["--seconds"] = (TimeSpan.FromSeconds(1), "seconds"),
        ["--minutes"] = (TimeSpan.FromMinutes(1), "minutes"),
        ["--write-timeout-ms"] = (TimeSpan.FromMilliseconds(1), "milliseconds"),
    };

    /// <summary>Sets the parsers in a command and all below it.</summary>
    public static T WithTypedValues<T>(this T command)
        where T : Command
    {
        foreach (Symbol symbol in command.Children)
        {
            if (symbol is Command inner)
            {
                inner.WithTypedValues();
            }
            else if (PathNames.Contains(symbol.Name))
            {
                ReadAsPath(symbol);
            }
            else if (Units.ContainsKey(symbol.Name))
            {
                ReadAsDuration(symbol);
            }
        }

        return command;
    }

    private static void ReadAsPath(Symbol symbol)
    {
        SetParser(symbol, result => PathsOf(result, symbol.Name).FirstOrDefault());
        SetParser(symbol, result => PathsOf(result, symbol.Name));
    }

    private static void ReadAsDuration(Symbol symbol)
    {
        SetParser(symbol, result => (long)CountOf(result, symbol.Name, long.MaxValue));
        SetParser(symbol, result => (int)CountOf(result, symbol.Name, int.MaxValue));
        SetParser(symbol, result => (double)CountOf(result, symbol.Name, maxWhole: null));
        SetParser(symbol, result => (double?)CountOf(result, symbol.Name, maxWhole: null));
    }

    /// <summary>Does nothing for a symbol of another type.</summary>
    private static void SetParser<T>(Symbol symbol, Func<ArgumentResult, T> parser)
    {
        (symbol as Option<T>)?.CustomParser = parser;
        (symbol as Argument<T>)?.CustomParser = parser;
    }

    private static string[] PathsOf(ArgumentResult result, string name)
    {
        try
        {
            return [.. result.Tokens.Select(token => Paths.Expand(token.Value, name))];
        }
        catch (OptionException exception)
        {
            result.AddError(exception.Message);
            return [];
        }
    }

    /// <summary>Bare numbers pass as they are, for the option's own bounds to judge. With <paramref name="maxWhole"/>, the count must be whole.</summary>
    private static decimal CountOf(ArgumentResult result, string name, long? maxWhole)
    {
        (TimeSpan unit, string unitName) = Units[name];
        string text = result.Tokens[0].Value;
        bool isNumber = decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal count);
        if (!isNumber && Durations.TryParse(text, out TimeSpan duration) && duration.TotalSeconds < MaxSeconds)
        {
            count = (decimal)duration.Ticks / unit.Ticks;
        }

        if ((isNumber || count > 0) && (maxWhole is null || (decimal.IsInteger(count) && Math.Abs(count) <= maxWhole)))
        {
            return count;
        }

        string kind = maxWhole is null ? "number" : "whole number";
        result.AddError($"{name} '{text}' is not a positive {kind} of {unitName}, or a duration such as 90s{(isNumber ? null : Durations.Cause(text))}");
        return 0;
    }
}
