using System.CommandLine;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Embedded;

/// <summary><c>veche sql</c>: a shell for a live replicated database.</summary>
internal static class SqlCommand
{
    private const string Name = "sql";
    private const int MaxScriptBytes = 16 << 20;

    private static readonly Argument<string> Url = new("url") { Description = RouteOptions.UrlDescription };

    private static readonly Argument<string?> Script = new("sql")
    {
        Description = "Statements, or .tables or .schema [TABLE]. Default: standard input, or a shell at a terminal.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> Write = new("--write") { Description = "Allow changes. A script is then one transaction." };

    private static readonly Option<string?> Format = new Option<string?>("--output", "-o")
    {
        HelpName = "format",
        Description = "table, csv, or json with one object on each line. Default: table at a terminal, else csv.",
    }.AcceptOnlyFromAmong("table", "csv", "json");

    public static Command Create()
    {
        var command = new Command(Name, "Query an application's replicated SQLite database. It only reads, unless --write is given.\n"
            + "Exit status: 0 done, 1 failed without a change, 3 a write's outcome is unknown, 4 no connection, 5 not allowed.")
        {
            Url, Script, Write, Format, RouteOptions.Header, RouteOptions.AllowHttp,
            ConnectionOptions.Authority, ConnectionOptions.Certificate, ConnectionOptions.Key, ConnectionOptions.SkipVerification,
        };
        command.SetAction(RunAsync);
        return command;
    }

    /// <summary>There, Ctrl-C ends a statement and not the process.</summary>
    public static bool IsShell(ParseResult parsed) =>
        parsed.CommandResult.Command.Name == Name && parsed.Errors.Count == 0 && parsed.GetValue(Script) is null && !Console.IsInputRedirected;

    /// <summary>A mark of byte order chooses the encoding. A byte that does not fit it must not reach the database as another character.</summary>
    public static string ReadScript(Stream input)
    {
        using var reader = new StreamReader(input, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true));
        try
        {
            char[] text = new char[MaxScriptBytes + 1];
            string script = new(text, 0, reader.ReadBlock(text));
            return Encoding.UTF8.GetByteCount(script) <= MaxScriptBytes
                ? script
                : throw new CommandFailedException(ExitCode.Usage, $"a script may have at most {MaxScriptBytes >> 20} MiB. Split it");
        }
        catch (DecoderFallbackException)
        {
            throw new CommandFailedException(ExitCode.Usage, "the script is not text in UTF-8. Save it in that encoding");
        }
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        (TextWriter output, TextWriter notes) = (WithBrokenPipes(parsed.InvocationConfiguration.Output), parsed.InvocationConfiguration.Error);
        try
        {
            using ReplicaRouteClient member = RouteOptions.Connect(parsed, parsed.GetRequiredValue(Url));
            RowFormat format = parsed.GetValue(Format) is { } chosen ? Enum.Parse<RowFormat>(chosen, ignoreCase: true)
                : Output.IsTerminal(output) ? RowFormat.Table
                : RowFormat.Csv;
            var session = new SqlSession(member, parsed.GetValue(Write), format, output, notes);
            if (IsShell(parsed))
            {
                await (Output.IsTerminal(output) ? SqlShell.RunAsync(session, notes) : throw NoScript()).ConfigureAwait(false);
                return ExitCode.Done;
            }

            string script = parsed.GetValue(Script) ?? ReadScript(Console.OpenStandardInput());
            if (Input.ByteText.HasOtherBytes(script))
            {
                throw new CommandFailedException(ExitCode.Usage, "the statements are not text in UTF-8. Check the terminal's encoding");
            }

            await session.RunAsync(script.Trim().Length > 0 ? script : throw NoScript(), cancellationToken).ConfigureAwait(false);
            return ExitCode.Done;
        }
        catch (CommandFailedException failure)
        {
            await notes.WriteLineAsync($"veche: {failure.Message}").ConfigureAwait(false);
            return failure.Code;
        }
    }

    /// <summary>The console's own stream ignores that the reader of a pipe has left, so a query would go on for nobody.</summary>
    private static TextWriter WithBrokenPipes(TextWriter output) =>
        ReferenceEquals(output, Console.Out) && Console.IsOutputRedirected && !OperatingSystem.IsWindows()
            && new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0) is { CanSeek: false } pipe
            ? new StreamWriter(pipe, bufferSize: 1 << 16) { AutoFlush = true }
            : output;

    private static CommandFailedException NoScript() => new(ExitCode.Usage, "there are no statements. Give them as an argument, or on standard input");
}
