using System.Text.Unicode;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Hosting;
using Veche.Hosting.Threads;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite.Scripts;

/// <summary>Runs an operator's script as one transaction, on a thread and a connection of its own.</summary>
internal sealed class ScriptRunner
{
    public const int MaxAtOnce = 8;

    private const int StepsPerCheck = 1000;

    private readonly SqliteConnection _connection;
    private readonly bool _writes;
    private readonly ResultLines _results;
    private readonly CancellationToken _cancellation;
    private readonly ScriptRules _rules;

    private ScriptRunner(SqliteConnection connection, bool writes, ResultLines results, CancellationToken cancellation)
    {
        (_connection, _writes, _results, _cancellation) = (connection, writes, results, cancellation);
        _rules = new ScriptRules(Db);
        sqlite3_progress_handler(Db, StepsPerCheck, _ => GoesOn() ? 0 : 1, null);
    }

    private sqlite3 Db => _connection.Handle!;

    /// <inheritdoc cref="ISqlDatabase.RunAsync"/>
    public static async Task RunAsync(DatabaseMember member, ReadOnlyMemory<byte> script, bool writes, Stream destination, CancellationToken cancellationToken)
    {
        // SQLite would take a zero for the end, and run a statement without its WHERE.
        if (script.Span.Contains((byte)0) || !Utf8.IsValid(script.Span))
        {
            throw new ArgumentException("The script is not text in UTF-8. Save it in that encoding.");
        }

        if (!await member.Scripts.WaitAsync(0, cancellationToken).ConfigureAwait(false))
        {
            throw new RefusedException(RefusalReason.TooBusy, $"{MaxAtOnce} scripts are running at this member already");
        }

        try
        {
            await LongWork.RunAsync(() => Run(member, script, writes, destination, cancellationToken)).ConfigureAwait(false);
        }
        finally
        {
            member.Scripts.Release();
        }
    }

    private static void Run(DatabaseMember member, ReadOnlyMemory<byte> script, bool writes, Stream destination, CancellationToken cancellationToken)
    {
        using var results = new ResultLines(destination, holdsBack: writes, cancellationToken);
        long changes;
        try
        {
            // Closing it rolls back what has not been committed.
            using SqliteConnection connection = member.Connect(Vfs.Name, writes ? SqliteOpenMode.ReadWrite : SqliteOpenMode.ReadOnly);
            changes = new ScriptRunner(connection, writes, results, cancellationToken).RunAll([.. script.Span, 0]);
        }
        catch (Exception exception) when (exception is ArgumentException or SqliteException && results.HasSent)
        {
            results.Fail(exception.Message);
            return;
        }
        catch (SqliteException error)
        {
            throw error switch
            {
                CommitUnknownException => new OutcomeUnknownException(error.Message),
                { SqliteErrorCode: SQLITE_CONSTRAINT } => new ArgumentException($"at the commit: {error.Message}"),
                _ => new RefusedException(RefusalReason.TooBusy, error.Message),
            };
        }

        results.End(changes);
    }

    /// <param name="script">Ends with a zero, or SQLite would copy the rest of it for each statement.</param>
    private long RunAll(byte[] script)
    {
        for (ReadOnlySpan<byte> rest = script; rest.Length > 1;)
        {
            int start = script.Length - rest.TrimStart(" \t\r\n"u8).Length;
            try
            {
                rest = RunNext(rest);
            }
            catch (InvalidDataException failure)
            {
                throw new ArgumentException($"line {script.AsSpan(0, start).Count((byte)'\n') + 1}: {failure.Message}");
            }
        }

        if (_rules.AwaitsCommit)
        {
            throw new ArgumentException("the script ends between a BEGIN and its COMMIT, so it may have been cut short");
        }

        long changes = _rules.Changes;
        _cancellation.ThrowIfCancellationRequested();
        if (_rules.HasBegun)
        {
            Execute("COMMIT");
        }

        return changes;
    }

    /// <exception cref="InvalidDataException">The statement is wrong, or not allowed.</exception>
    private ReadOnlySpan<byte> RunNext(ReadOnlySpan<byte> sql)
    {
        _cancellation.ThrowIfCancellationRequested();
        (_rules.IsPreparing, _rules.IsHandled) = (true, false);
        int result = sqlite3_prepare_v2(Db, sql, out sqlite3_stmt statement, out ReadOnlySpan<byte> rest);
        _rules.IsPreparing = false;
        using (statement)
        {
            Check(result);
            if (!statement.IsInvalid && !_rules.IsHandled)
            {
                Step(statement);
            }
        }

        return rest;
    }

    private void Step(sqlite3_stmt statement)
    {
        if (!_writes && sqlite3_stmt_readonly(statement) == 0 && sqlite3_stmt_isexplain(statement) == 0)
        {
            throw new InvalidDataException("this statement writes, and the script may only read. Use `veche sql --write`, or the method PATCH");
        }

        if (sqlite3_bind_parameter_count(statement) > 0)
        {
            throw new InvalidDataException("the statement has a parameter, which would be NULL. Put its value in");
        }

        Begin();
        int result = sqlite3_step(statement);
        if (result is SQLITE_ROW or SQLITE_DONE && sqlite3_column_count(statement) > 0)
        {
            _results.Columns(statement);
        }

        for (; result == SQLITE_ROW; result = sqlite3_step(statement))
        {
            _results.Row(statement);
        }

        Check(result);
    }

    private void Begin()
    {
        if (_rules.HasBegun)
        {
            return;
        }

        // SQLite's own wait for the turn could not be cancelled.
        DatabaseHandle database = VfsFiles.DatabaseOf(_connection)!;
        database.ReserveAsync(_connection.DefaultTimeout, isInteractive: false, _cancellation).AsTask().GetAwaiter().GetResult();
        Execute(_writes ? "BEGIN IMMEDIATE" : "BEGIN");
        database.EndCall();
        _rules.HasBegun = true;
    }

    private void Execute(string sql) => SqliteException.ThrowExceptionForRC(sqlite3_exec(Db, sql), Db);

    private void Check(int result)
    {
        if (result is not (SQLITE_OK or SQLITE_DONE))
        {
            _cancellation.ThrowIfCancellationRequested();
            throw new InvalidDataException(_rules.Refusal ?? sqlite3_errmsg(Db).utf8_to_string());
        }
    }

    /// <summary>SQLite calls this, so it must not throw.</summary>
    private bool GoesOn()
    {
        try
        {
            _results.SendIfDue();
            return !_cancellation.IsCancellationRequested;
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException or InvalidOperationException)
        {
            return false;
        }
    }
}
