using System.Text.Json.Serialization;
using Microsoft.Data.Sqlite;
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
    private const int MaxBytesPerCommit = 16 << 20;

    private readonly string _path;
    private readonly string _schema;
    private readonly string _scratchDirectory;
    private readonly Checkpoints _checkpoints;
    private readonly ReaderPool _readers;
    private Writer _writer;
    private int _loads;

    /// <summary>Opens or creates the database. Commands and results are serialized as JSON.</summary>
    /// <param name="directory">Holds <c>state.db</c>. <c>AddReplica</c> passes it to the derived class's constructor.</param>
    /// <param name="formats">Has a <see cref="JsonSerializableAttribute"/> for every command and result type.</param>
    /// <param name="schema">The SQL that creates version 1. It must never change: see <see cref="MigrateTo(int, string)"/>.</param>
    /// <param name="limits">Bounds the results kept for retries; null for the defaults.</param>
    /// <exception cref="IOException">The database is in use, or is not one of a member.</exception>
    /// <exception cref="ArgumentException">The schema is invalid or refused.</exception>
    protected SqliteStateMachine(StateDirectory directory, JsonSerializerContext formats, string schema, ResultRetention? limits = null)
        : base(formats, limits)
    {
        ArgumentNullException.ThrowIfNull(directory);
        ArgumentNullException.ThrowIfNull(schema);
        string path = Path.Combine(directory.Path, "state.db");
        _path = path;
        _schema = schema;
        _scratchDirectory = $"{path}-images";
        _readers = new ReaderPool(path, Configure);
        WatchForDamage();
        Journal = new ResultJournal();
        NoteScript(version: 1, schema);
        try
        {
            _writer = DatabaseFile.Open(path, Configure);
            _checkpoints = new Checkpoints(_writer.Connection, this);
            BreakOnFailure(() => Open(path));
        }
        catch (StateDamagedException damaged) when (_writer is not null && _checkpoints is not null)
        {
            // The member starts without a state, and takes another's.
            Damage = damaged.Message;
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

    internal sealed override bool IsCommitDue =>
        Math.Max(Journal!.Count, _uncommitted.Count) >= MaxCommandsPerCommit || _uncommittedBytes >= MaxBytesPerCommit || !_checkpoints.HasSchema;

    internal sealed override bool NeedsContext => true;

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
    /// <exception cref="IOException">The file or that table cannot be read, or there are rows without a checkpoint.</exception>
    protected void Adopt(string path, string checkpointTable)
    {
        ArgumentException.ThrowIfNullOrEmpty(checkpointTable);
        if (Applied.Index == 0 && Damage is null && File.Exists(path))
        {
            try
            {
                DatabaseImage.Adopt(path, checkpointTable, _writer, _scratchDirectory);
            }
            catch (IOException)
            {
                // The constructor fails, so no caller can dispose of this.
                _writer.Dispose();
                throw;
            }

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
        ScratchFile.Use(_scratchDirectory, path => DamageOfLoaded = DatabaseImage.Load(source, _writer, path, Configure));
        _checkpoints.Reset();
        WatchForDamage();
    }

    internal sealed override IStateImage CaptureValues(Func<Stream>? spillTo) => WhileCommitted(OpenImage);

    internal sealed override void Store(bool syncs)
    {
        if (_checkpoints.TryWrite() || syncs)
        {
            _writer.Commit(syncs);
            _uncommitted.Clear();
            _uncommittedBytes = 0;
            Measure();
        }
    }

    internal sealed override string? DamageIn(Exception exception) => SqliteErrors.DamageIn(exception);

    /// <summary>Migrations that ran before <see cref="Capabilities.Context"/> saw the last version as active.</summary>
    internal sealed override string? FindSchemaChange() =>
        WhileLocked(() => CompareSchema(inSteps: true) is { } change && CompareSchema(inSteps: false) is not null ? change : null);

    /// <summary>Builds the active version's schema in an empty database. A migration that needs rows fails there, which says nothing against the code.</summary>
    private string? CompareSchema(bool inSteps)
    {
        const string Advice = "Leave the schema and the migrations of earlier releases as they were, and add a MigrateTo with a new CodeVersion";
        using var empty = new Writer(":memory:", Configure);
        Exception? failure = TryCreateSchemaIn(empty, ActiveVersion, inSteps);
        return failure is null && Content.SchemaDifference(_writer.Connection, empty.Connection) is { } difference ? $"{difference}. {Advice}" : null;
    }

    private Exception? TryCreateSchemaIn(Writer empty, int version, bool inSteps)
    {
        Writer stored = _writer;
        _writer = empty;
        Exception? failure = TryCreateSchema(version, inSteps, new CommandContext(unixMs: 0, session: 0, index: 0));
        _writer = stored;
        return failure;
    }

    /// <summary>A read that is under way keeps the pages of a replaced database. What it finds says nothing of the new one.</summary>
    private void WatchForDamage()
    {
        int loads = Interlocked.Increment(ref _loads);
        _readers.OnError = error =>
        {
            if (loads == Volatile.Read(ref _loads) && DamageIn(error) is { } damage)
            {
                Damage = damage;
            }
        };
    }

    private void NoteScript(int version, string sql) =>
        Scripts.Add(($"the SQL of version {version}", $"{StateHasher.FormatOf([SqlRules.Normalize(sql).TrimEnd(';', ' ')]):x}"));

    private void Open(string path)
    {
        // The writer's lock shows that no other process uses these copies.
        if (Directory.Exists(_scratchDirectory))
        {
#pragma warning disable RS0030 // Only temporary copies.
            Directory.Delete(_scratchDirectory, recursive: true);
#pragma warning restore RS0030
        }

        if (_checkpoints.TryResume(Resume))
        {
            // The member takes what it finds for durable, and may shorten its log. A killed process has not synced its last commits.
            Flush();
            return;
        }

        DatabaseFile.ThrowIfSetAside(path);
        if (Content.SchemaOf(_writer.Connection).Count > 0)
        {
            throw new IOException($"{path} was not written by a member. Rename it, and import it with {nameof(SqliteReplicas.ImportDatabaseAsync)}.");
        }

        if (TryCreateSchema(version: 1, inSteps: true, CommandContext.Inactive) is { } failure)
        {
            throw failure as IOException ?? (Exception)new ArgumentException($"The schema of {GetType().Name} cannot be created: {failure.Message}", failure);
        }
    }

    private Exception? TryCreateSchema(int version, bool inSteps, CommandContext context)
    {
        using var culture = InvariantCultureScope.Enter();
        _writer.Begin(isMigration: true, context, DefaultMaxSteps);
        try
        {
            Execute(_schema);
            RunMigrations(after: 1, through: version, inSteps);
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
