using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Veche.Remote;
using Veche.Server.Options;
using Veche.Server.Options.Settings;

namespace Veche.Cli.Input;

/// <summary>What is wrong with a command line, in a line each that names the value, and what was probably meant.</summary>
internal static class WrongCommandLine
{
    /// <summary>Two, but for the commands whose two is a verdict.</summary>
    public static int CodeOf(Command command) => Judges(command) ? JudgeExitCode.BadInput : ExitCode.Usage;

    public static bool Judges(Command command) =>
        command.Name is "check" or "drill" or "explore" or "sim" && !command.Parents.Any(static parent => parent.Name == "lab");

    private static readonly Type[] Whole = [typeof(int), typeof(long), typeof(ulong), typeof(int?), typeof(long?), typeof(ulong?)];
    private static readonly Type[] Broken = [typeof(double), typeof(double?)];

    /// <summary>Says it, when anything is.</summary>
    /// <returns>What to end with; null when the command can run.</returns>
    public static int? Tell(ParseResult parsed, InvocationConfiguration configuration)
    {
        // Help, version and completion do not mind mistakes; a group of commands by itself shows its help.
        bool isMinded = parsed.Action is ParseErrorAction || parsed.Action == parsed.CommandResult.Command.Action;
        bool isGroup = parsed.CommandResult.Command is { Action: null, Subcommands.Count: > 0 } && parsed.UnmatchedTokens.Count == 0;
        string? misread = Pasted(parsed).Concat(SplitDurations.Find(parsed)).FirstOrDefault();
        IReadOnlyList<string> wrong = !isMinded || isGroup ? [] : misread is not null ? [misread] : Find(parsed);
        if (wrong.Count == 0)
        {
            return null;
        }

        foreach (string line in wrong)
        {
            configuration.Error.WriteLine($"veche: {line}");
        }

        configuration.Error.WriteLine($"`{PathOf(parsed.CommandResult)} --help` shows the usage");
        return CodeOf(parsed.CommandResult.Command);
    }

    /// <summary>A double dash says that what follows is meant as it stands.</summary>
    public static bool IsLiteral(ParseResult parsed) => parsed.Tokens.Any(static token => token.Type == TokenType.DoubleDash);

    /// <summary>A line for each mistake; none when the command can run.</summary>
    public static IReadOnlyList<string> Find(ParseResult parsed)
    {
        // One that is unknown explains what the parser makes of the words after it.
        if (Unknown(parsed).FirstOrDefault() is { } unknown)
        {
            return [unknown];
        }

        string[] errors = [.. parsed.Errors.Select(Describe).Distinct()];
        return errors.Length > 0 ? errors : [.. NotText(parsed.CommandResult)];
    }

    /// <summary>The parser takes a pasted option for an argument: in <c>del</c> it would be the end of the range, beyond nearly all keys.</summary>
    private static IEnumerable<string> Pasted(ParseResult parsed)
    {
        string? before = null;
        foreach (Token token in parsed.Tokens.TakeWhile(static token => token.Type != TokenType.DoubleDash))
        {
            // A password may be anything, and one that follows a user's name is not repeated.
            if (before?.EndsWith("password", StringComparison.Ordinal) != true && Typography.Problem(token.Value) is { } problem && !Path.Exists(token.Value))
            {
                string word = Texts.Printable(ByteText.Encode(token.Value.Split(':', '=')[0]));
                yield return $"'{word}' looks pasted: {problem}. To use it as a key or value, put -- in front";
            }

            before = token.Type == TokenType.Option ? token.Value : null;
        }
    }

    private static IEnumerable<string> Unknown(ParseResult parsed)
    {
        // One that was taken for an argument leaves too little room for the others.
        Command command = parsed.CommandResult.Command;
        foreach (string word in Swallowed(parsed))
        {
            yield return NoOption(command, word);
        }

        foreach (string word in parsed.UnmatchedTokens)
        {
            yield return word.Length > 1 && word[0] == '-' && !IsLiteral(parsed) ? NoOption(command, word)
                : command is { Subcommands.Count: > 0, Arguments.Count: 0 }
                    ? $"{PathOf(parsed.CommandResult)} has no command '{word}'{Meant(word, command.Subcommands.Select(static known => known.Name))}"
                : $"'{word}' is one word too many{(command.Arguments.Count == 0 ? string.Empty : $" after {string.Join(' ', command.Arguments.Select(static argument => argument.Name))}")}";
        }
    }

    private static string NoOption(Command command, string word)
    {
        string name = word.Split('=', ':')[0];
        IEnumerable<string> known = command.Options
            .SelectMany(static option => option.Aliases.Prepend(option.Name))
            .Where(static known => known.StartsWith("--", StringComparison.Ordinal));
        return $"there is no option {name}{Meant(name, known)}"
            + (command.Arguments.Any(static argument => !Whole.Contains(argument.ValueType))
                ? ". Put -- in front of words that begin with a dash and are not options"
                : string.Empty);
    }

    /// <summary>The parser takes an option that it does not know for an argument: a misspelt <c>--prefix</c> would be the end of a range.</summary>
    private static IEnumerable<string> Swallowed(ParseResult parsed)
    {
        // What follows a double dash are the last arguments, as far as there was room for them.
        int literal = IsLiteral(parsed)
            ? parsed.Tokens.Reverse().TakeWhile(static token => token.Type != TokenType.DoubleDash).Count() - parsed.UnmatchedTokens.Count
            : 0;
        return parsed.CommandResult.Children.OfType<ArgumentResult>()
            .SelectMany(static argument =>
                argument.Tokens.Select(token => (token.Value, IsNumber: Whole.Contains(argument.Argument.ValueType) && long.TryParse(token.Value, out _))))
            .SkipLast(literal)
            .Where(static word => word.Value.Length > 1 && word.Value[0] == '-' && !word.IsNumber)
            .Select(static word => word.Value);
    }

    private static string Meant(string word, IEnumerable<string> known) =>
        SettingTable.Nearest(word, known) is { } nearest ? $"; did you mean {nearest}?" : string.Empty;

    private static string Describe(ParseError error)
    {
        string message = string.Join(' ', error.Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        (string Name, Type Type, string? About)? symbol = error.SymbolResult switch
        {
            ArgumentResult { Parent: OptionResult option } => (option.Option.Name, option.Option.ValueType, option.Option.Description),
            ArgumentResult argument => (argument.Argument.Name, argument.Argument.ValueType, argument.Argument.Description),
            OptionResult option => (option.Option.Name, option.Option.ValueType, option.Option.Description),
            _ => null,
        };
        if (symbol is not { } found)
        {
            return message;
        }

        string? value = error.SymbolResult!.Tokens.Count == 1 ? error.SymbolResult.Tokens[0].Value : null;
        string? kind = Whole.Contains(found.Type) ? "whole number" : Broken.Contains(found.Type) ? "number" : null;
        return value is not null && kind is not null && message.StartsWith("Cannot parse", StringComparison.Ordinal)
            ? $"{found.Name} '{value}' is not a {kind}. {found.Name}: {found.About}"
            : message.Contains(found.Name, StringComparison.Ordinal) ? message
            : $"{found.Name}: {message}";
    }

    /// <summary>Names, files and numbers are text; only keys and values may be anything.</summary>
    private static IEnumerable<string> NotText(CommandResult command) =>
        from symbol in command.Children
        where symbol is not (ArgumentResult { Argument: ITakesBytes } or OptionResult { Option: ITakesBytes })
        from token in symbol.Tokens
        where ByteText.HasOtherBytes(token.Value)
        select $"{(symbol is OptionResult option ? option.Option.Name : ((ArgumentResult)symbol).Argument.Name)} has bytes that are not UTF-8: {Texts.Printable(ByteText.Encode(token.Value))}";

    private static string PathOf(CommandResult command)
    {
        List<string> names = [];
        for (SymbolResult? at = command; at is CommandResult { Parent: not null } inner; at = at.Parent)
        {
            names.Insert(0, inner.Command.Name);
        }

        return string.Join(' ', names.Prepend("veche"));
    }
}
