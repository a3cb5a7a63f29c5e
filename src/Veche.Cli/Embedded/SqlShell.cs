using System.Text.RegularExpressions;
using PrettyPrompt;
using PrettyPrompt.Consoles;
using Veche.Log;
using Veche.Remote;

namespace Veche.Cli.Embedded;

/// <summary><c>veche sql</c> at a terminal: editing, history, and a statement on several lines.</summary>
internal sealed partial class SqlShell : PromptCallbacks
{
    /// <summary>PrettyPrompt turns a tab into spaces, which would change a text.</summary>
    private bool _hasQuotedTab;

    public static async Task RunAsync(SqlSession session, TextWriter notes)
    {
        // A wrong URL or header shows before the first prompt.
        await session.RunAsync(".tables", CancellationToken.None).ConfigureAwait(false);
        await notes.WriteLineAsync($"{(session.Writes ? "Each input commits" : "Only reads; --write allows changes")}. .help lists the commands.")
            .ConfigureAwait(false);
        var shell = new SqlShell();
        var prompt = new Prompt(
            HistoryFile(notes), shell, new KeyByKey(), new PromptConfiguration(prompt: session.Writes ? "sql (write)> " : "sql> "));
        await using (prompt.ConfigureAwait(false))
        {
            while (await prompt.ReadLineAsync().ConfigureAwait(false) is var input && input is not KeyPressCallbackResult
                && input.Text.Trim() is not (".quit" or ".exit"))
            {
                try
                {
                    if (Interlocked.Exchange(ref shell._hasQuotedTab, false) && input.IsSuccess)
                    {
                        throw new CommandFailedException(ExitCode.Usage, "nothing was sent: the shell cannot keep a tab within quotes. Write char(9)");
                    }

                    await (input.IsSuccess && input.Text.Trim().Length > 0 ? session.RunAsync(input.Text, input.CancellationToken) : Task.CompletedTask)
                        .ConfigureAwait(false);
                }
                catch (CommandFailedException failure)
                {
                    await notes.WriteLineAsync(failure.Message).ConfigureAwait(false);
                }
            }
        }
    }

    /// <summary>False when Enter is to begin another line: before the semicolon, and within a trigger, a transaction or a savepoint.</summary>
    public static bool IsComplete(string input)
    {
        string code = QuotesAndComments().Replace(input, static found => found.Value[0] is '-' or '/' ? " " : "x").Trim();
        return code is [] or ['.', ..]
            || (code[^1] == ';' && !code.AsSpan().ContainsAny("'\"`[") && !code.Contains("/*", StringComparison.Ordinal) && !OpenBlock().IsMatch(code));
    }

    protected override Task<KeyPress> TransformKeyPressAsync(string text, int caret, KeyPress keyPress, CancellationToken cancellationToken)
    {
        _hasQuotedTab |= keyPress.ConsoleKeyInfo.Key == ConsoleKey.Tab && QuotesAndComments().Replace(text[..caret], " ").AsSpan().ContainsAny('\'', '"');
        return Task.FromResult(keyPress.ConsoleKeyInfo is { Key: ConsoleKey.Enter, Modifiers: 0 } && !IsComplete(text)
            ? new KeyPress(new ConsoleKeyInfo('\n', ConsoleKey.Enter, shift: true, alt: false, control: false))
            : keyPress);
    }

    protected override IEnumerable<(KeyPressPattern Pattern, KeyPressCallbackAsync Callback)> GetKeyPressCallbacks() =>
    [
        (new KeyPressPattern(ConsoleModifiers.Control, ConsoleKey.D),
            static (text, _, _) => Task.FromResult(text.Length == 0 ? new KeyPressCallbackResult(text, output: null) : null)),
    ];

    /// <summary>Statements may hold secrets, so only the user can read it. Null where it cannot be written.</summary>
    private static string? HistoryFile(TextWriter notes)
    {
        try
        {
            string directory = Path.Combine(
                Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.Create), "veche");
            string path = Path.Combine(Directory.CreateDirectory(directory).FullName, "sql-history");
            PrivateFile.OpenHandle(path).Dispose();
            return path;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            notes.WriteLine($"The history ends with this session: {exception.Message}");
            return null;
        }
    }

    [GeneratedRegex("""'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|--.*|/\*[\s\S]*?\*/""")]
    private static partial Regex QuotesAndComments();

    [GeneratedRegex("""
        (^|;)\s*(BEGIN\b(?![\s\S]*;\s*(COMMIT|END|ROLLBACK)(\s+TRANSACTION)?\s*;)
          | SAVEPOINT\s+(?<name>\w+)\s*;(?!([\s\S]*;)?\s*(RELEASE\s+(SAVEPOINT\s+)?\k<name>|(COMMIT|ROLLBACK)(\s+TRANSACTION)?)\s*;)
          | CREATE\s+(TEMP\w*\s+)?TRIGGER\b(?![\s\S]*;\s*END\s*;))
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex OpenBlock();

    /// <summary>
    /// PrettyPrompt takes keys that arrive together for a paste, and drops their last line break. A comment would then swallow the next line.
    /// </summary>
    private sealed class KeyByKey : SystemConsole, IConsole
    {
        bool IConsole.KeyAvailable => false;
    }
}
