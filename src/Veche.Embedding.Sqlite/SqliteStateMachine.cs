using System.Text.Json.Serialization;
using Microsoft.Data.Sqlite;
using Veche.Log;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// A state machine whose whole state is a SQLite database. A derived class gives the schema and the handlers. Each command is a savepoint, so one that throws
/// fails only its caller. A read has a connection of its own, and delays no command.
/// </summary>
public abstract partial class SqliteStateMachine : DurableStateMachine, IDisposable
{
    /// <summary>Bounds the pause of a commit, the write-ahead log, and the replay after a crash.</summary>
    private const int MaxCommandsPerCommit = 1000;

    private readonly string _schema;
    private readonly string _scratchDirectory;
    private readonly Checkpoints _checkpoints;
    private readonly ReaderPool _readers;
    private Writer _writer;

    /// <summary>Opens or creates the database. Commands and results are serialized as JSON.</summary>
    /// <param name="directory">Holds <c>state.db</c>. <c>AddReplica</c> passes it to the derived class's constructor.</param>
    /// <param name="formats">Has a <see cref="JsonSerializableAttribute"/> for every command and result type.</param>
    /// <param name="schema">The SQL that creates version 1. It must never change: see <see cref="MigrateTo(int, string)"/>.</param>
    /// <param name="limits">Bounds the results kept for retries; null for the defaults.</param>
    /// <exception cref="IOException">The database is in use, damaged, or not one of a member.</exception>
    /// <exception cref="ArgumentException">The schema is invalid or refused.</exception>
    protected SqliteStateMachine(StateDirectory directory, JsonSerializerContext formats, string schema, ResultRetention? limits = null)
        : base(formats, limits)
    {
        ArgumentNullException.ThrowIfNull(directory);
        ArgumentNullException.ThrowIfNull(schema);
        string path = Path.Combine(directory.Path, "state.db");
        if (!File.Exists(path))
        {
            // SQLite takes an empty file for a new database, and gives its other files the same mode.
            DurablePath.CreateDirectory(directory.Path);
            AtomicFile.Write(path, [], ownerOnly: true);
        }

        _schema = schema;
        _scratchDirectory = $"{path}-images";
        _readers = new ReaderPool(path);
        Journal = new ResultJournal();
        NoteScript(version: 1, schema);
        try
        {
            _writer = new Writer(path);
            _checkpoints = new Checkpoints(_writer.Connection, this);
            Open(path);
        }
        catch (SqliteException exception)
        {
            _writer?.Dispose();
            throw new IOException($"{path} cannot be opened: {exception.Message} Stop any other process that uses it, or replace this member.", exception);
        }
        catch
        {
            _writer?.Dispose();
            throw;
        }
    }

    /// <summary>Always true.</summary>
    public sealed override bool IsolatesFailures => true;

    internal sealed override bool IsCommitDue => Journal!.Count >= MaxCommandsPerCommit || !_checkpoints.HasSchema;

    /// <summary>Closes the database. What was not committed is applied again from the log.</summary>
    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    /// <inheritdoc cref="Dispose()"/>
    protected virtual void Dispose(bool disposing) => Close(() =>
    {
        _outside?.Release();
        _readers.Dispose();
        _writer.Dispose();
    });

    /// <summary>Registers SQL that every member runs at the entry that activates a version. Call it in the constructor, and keep it in later releases.</summary>
    /// <param name="version">From 2 to <see cref="TypedStateMachine.CodeVersion"/>.</param>
    /// <param name="sql">Foreign keys do not cascade in it, and are checked at its end. If it fails, it is rolled back and nothing is activated.</param>
    protected void MigrateTo(int version, string sql)
    {
        ArgumentException.ThrowIfNullOrEmpty(sql);
        MigrateTo(version, () => Execute(sql));
        NoteScript(version, sql);
    }

    /// <summary>
    /// Continues from a copy of the database of a <see cref="DurableStateMachine"/> that this class replaces. Call it in the constructor. It does nothing once
    /// the member has a state, or without that file.
    /// </summary>
    /// <param name="path">It is only read. Without its checkpoint's table, it must have this class's schema.</param>
    /// <param name="checkpointTable">Has at most one row, whose only blob is the checkpoint.</param>
    /// <exception cref="IOException">The file or that table cannot be read.</exception>
    protected void Adopt(string path, string checkpointTable)
    {
        ArgumentException.ThrowIfNullOrEmpty(checkpointTable);
        if (Applied.Index == 0 && File.Exists(path))
        {
            DatabaseImage.Adopt(path, checkpointTable, _writer, _scratchDirectory);
            _checkpoints.TryResume(Resume);
            Flush();
        }
    }

    /// <summary>Not for a derived class: the engine commits.</summary>
    protected sealed override void Commit(byte[] checkpoint) => throw new NotSupportedException("The engine commits, between two commands.");

    /// <inheritdoc/>
    protected sealed override IStateImage OpenImage() => new DatabaseImage(_readers, _scratchDirectory, Applied);

    /// <inheritdoc/>
    protected sealed override void Load(Stream source)
    {
        DatabaseImage.Load(source, _writer, _scratchDirectory);
        _checkpoints.Reset();
    }

    internal sealed override IStateImage CaptureValues(Func<Stream>? spillTo) => WhileCommitted(OpenImage);

    internal sealed override void Store(bool syncs)
    {
        if (_checkpoints.TryWrite() || syncs)
        {
            _writer.Commit(syncs);
        }
    }

    internal sealed override void BeginChange(bool isMigration) => _writer.Begin(isMigration);

    internal sealed override void EndChange() => _writer.End();

    internal sealed override bool TryRollBack(ref Exception thrown) => _writer.TryRollBack(ref thrown);

    /// <summary>Builds the active version's schema in an empty database, as a new member would.</summary>
    internal sealed override string? FindSchemaChange() => WhileLocked(() =>
    {
        const string Advice = "Leave the schema and the migrations of earlier releases as they were, and add a MigrateTo with a new CodeVersion";
        Writer stored = _writer;
        using var empty = new Writer(":memory:");
        _writer = empty;
        Exception? failure = TryCreateSchema(ActiveVersion);
        _writer = stored;
        if (failure is not null)
        {
            return $"its schema and migrations fail on an empty database ({failure.Message}). {Advice}";
        }

        Dictionary<string, string> made = Content.SchemaOf(empty.Connection);
        Dictionary<string, string> found = Content.SchemaOf(stored.Connection);
        return found.Keys.Union(made.Keys).FirstOrDefault(name => found.GetValueOrDefault(name) != made.GetValueOrDefault(name)) is { } changed
            ? $"the {changed} is `{found.GetValueOrDefault(changed, "missing")}`, and `{made.GetValueOrDefault(changed, "missing")}` in this code. {Advice}"
            : null;
    });

    private void NoteScript(int version, string sql) =>
        Scripts.Add(($"the SQL of version {version}", $"{StateHasher.FormatOf([SqlRules.Normalize(sql).TrimEnd(';', ' ')]):x}"));

    private void Open(string path)
    {
        // The writer's lock shows that no other process uses these copies.
        if (Directory.Exists(_scratchDirectory))
        {
            Directory.Delete(_scratchDirectory, recursive: true);
        }

        if (_checkpoints.TryResume(Resume))
        {
            // The member takes what it finds for durable, and may shorten its log. A killed process has not synced its last commits.
            Flush();
        }
        else if (Content.SchemaOf(_writer.Connection).Count > 0)
        {
            throw new IOException($"{path} was not written by a member. Rename it, and import its rows with commands or {nameof(Adopt)}.");
        }
        else if (TryCreateSchema(version: 1) is { } failure)
        {
            throw failure as IOException ?? (Exception)new ArgumentException($"The schema of {GetType().Name} cannot be created: {failure.Message}", failure);
        }
    }

    private Exception? TryCreateSchema(int version)
    {
        _writer.Begin(isMigration: true);
        try
        {
            Execute(_schema);
            RunMigrations(after: 1, through: version);
            _writer.End();
            return null;
        }
#pragma warning disable CA1031 // A migration may throw anything, and the caller reports it.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _writer.TryRollBack(ref exception);
            return exception;
        }
    }
}
