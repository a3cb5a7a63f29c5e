using System.Text.Json;
using Veche.Remote;

namespace Veche.Cli.Embedded;

/// <summary>Runs what an operator gives <c>veche sql</c>: a script, or a command that begins with a dot.</summary>
internal sealed class SqlSession(ReplicaRouteClient member, bool writes, RowFormat format, TextWriter output, TextWriter notes)
{
    public const string Help = """
        .tables           list the tables and views
        .schema [TABLE]   show how they were created
        .mode FORMAT      print rows as table, csv or json
        .quit             leave, as Ctrl-D does
        A statement ends with a semicolon, and Ctrl-C stops it. Each input is one transaction, and so are BEGIN ... COMMIT
        and SAVEPOINT ... RELEASE.
        """;

    /// <summary>Rows that have come are printed when no further one follows within this time.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(200);

    private RowFormat _format = format;

    public bool Writes => writes;

    /// <exception cref="CommandFailedException">It has failed.</exception>
    public async Task RunAsync(string input, CancellationToken cancellationToken)
    {
        try
        {
            await ChooseAsync(input, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException exception)
        {
            // The results of a script that writes come after its commit.
            throw writes && input.TrimStart() is not ['.', ..]
                ? new CommandFailedException(ExitCode.OutcomeUnknown, $"the script is committed, but its results cannot be written: {exception.Message}")
                : new CommandFailedException(ExitCode.Refused, $"the results cannot be written: {exception.Message}");
        }
    }

    private Task ChooseAsync(string input, CancellationToken cancellationToken) => input.TrimStart() is not ['.', ..]
        ? RunAsync(input, writes, cancellationToken)
        : input.Trim().TrimEnd(';').Split((char[]?)null, 2, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) switch
        {
            [".tables"] => RunAsync(
                "SELECT name, type FROM sqlite_schema WHERE type IN ('table', 'view') AND name NOT GLOB 'sqlite_*' ORDER BY name",
                mayWrite: false,
                cancellationToken),
            [".schema", .. var table] => ShowSchemaAsync(table is [var name] ? name : null, cancellationToken),
            [".mode", var mode] when Enum.TryParse(mode, ignoreCase: true, out RowFormat chosen) && Enum.IsDefined(chosen) => Task.FromResult(_format = chosen),
            [".help"] => output.WriteLineAsync(Help),
            _ => throw new CommandFailedException(ExitCode.Usage, $"that is no command. One stands alone, and there are:\n{Help}"),
        };

    private async Task ShowSchemaAsync(string? table, CancellationToken cancellationToken)
    {
        string only = table is null ? string.Empty : $" AND tbl_name = '{table.Trim('"', '\'').Replace("'", "''", StringComparison.Ordinal)}' COLLATE NOCASE";
        bool isFound = table is null;
        await foreach (JsonElement line in member.RunAsync($"SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL{only}", writes: false, cancellationToken)
            .ConfigureAwait(false))
        {
            if (line.ValueKind == JsonValueKind.Array)
            {
                isFound = true;
                IEnumerable<string> lines = $"{line[0]};".Replace("\t", "    ", StringComparison.Ordinal).ReplaceLineEndings("\n").Split('\n');
                await output.WriteLineAsync(string.Join('\n', lines.Select(SafeText.Escape))).ConfigureAwait(false);
            }
        }

        if (!isFound)
        {
            throw new CommandFailedException(ExitCode.Refused, $"no such table: {SafeText.Name(table)}. `.tables` lists them");
        }
    }

    private async Task RunAsync(string script, bool mayWrite, CancellationToken cancellationToken)
    {
        var printer = new RowPrinter(output, _format);
        long changes = 0;
        using var leaves = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        IAsyncEnumerator<JsonElement> lines = member.RunAsync(script, mayWrite, leaves.Token).GetAsyncEnumerator(leaves.Token);
        try
        {
            while (await NextAsync(lines.MoveNextAsync(), printer, leaves).ConfigureAwait(false))
            {
                if (lines.Current.ValueKind == JsonValueKind.Array)
                {
                    printer.Add(lines.Current);
                }
                else if (lines.Current.TryGetProperty("columns", out JsonElement columns))
                {
                    printer.Begin(columns);
                }
                else
                {
                    changes = lines.Current.GetProperty("changes").GetInt64();
                }
            }
        }
        finally
        {
            await lines.DisposeAsync().ConfigureAwait(false);
            printer.Flush();
        }

        if (mayWrite)
        {
            await notes.WriteLineAsync($"committed: {changes} {(changes == 1 ? "row" : "rows")} changed").ConfigureAwait(false);
        }
    }

    private static async ValueTask<bool> NextAsync(ValueTask<bool> next, RowPrinter printer, CancellationTokenSource leaves)
    {
        if (next.IsCompleted)
        {
            return await next.ConfigureAwait(false);
        }

        Task<bool> pending = next.AsTask();
        await ((Task)pending).WaitAsync(Patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            if (!pending.IsCompleted)
            {
                printer.Flush();
            }
        }
        catch (IOException)
        {
            // An enumerator cannot be disposed while it waits.
            await leaves.CancelAsync().ConfigureAwait(false);
            await ((Task)pending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        return await pending.ConfigureAwait(false);
    }
}
