using Veche.Embedding.Sqlite.Scripts;
using Veche.Log;
using Veche.Pages;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// The state machine that <c>AddReplicatedSqlite</c> registers: the pages of a SQLite database. Use the database through connections, and
/// <c>IReplica&lt;ReplicatedSqlite&gt;</c> for backups, members and leadership.
/// </summary>
public sealed class ReplicatedSqlite : IStateMachine, IDegradable, ISqlDatabase, IDisposable
{
    private readonly RealDisk _disk;
    private volatile DatabaseMember? _member;
    private volatile Func<string?>? _refusal;

    /// <summary>Opens or creates the files. The registration calls this.</summary>
    /// <exception cref="IOException">The directory is in use, or holds the database of a <c>SqliteStateMachine</c>.</exception>
    public ReplicatedSqlite(StateDirectory directory)
    {
        ArgumentNullException.ThrowIfNull(directory);
        DirectoryPath = directory.Path;
        if (File.Exists(Path.Combine(DirectoryPath, HandlerData.DatabaseName)))
        {
            throw new IOException($"{DirectoryPath} belongs to a SqliteStateMachine, and was not changed. Give this member an empty DataDirectory and a new "
                + $"ClusterId, and call {nameof(ReplicatedSqliteFiles.ImportDatabaseAsync)} with the old DataDirectory.");
        }

        _disk = new RealDisk(DirectoryPath);
        try
        {
            Store = new PageStore(_disk);
        }
        catch
        {
            _disk.Dispose();
            throw;
        }
    }

    LogPosition IStateMachine.Applied => Store.Applied;

    bool IStateMachine.IsDurable => true;

    long IStateMachine.DurableIndex => Store.DurableIndex;

    IStateMachine IStateMachine.Unwrapped => Store;

    bool IStateMachine.NeedsTidying => Store.NeedsTidying;

    string? IDegradable.Degradation => _member?.Writes.Blockage;

    string? IDegradable.Refusal => _refusal?.Invoke();

    MemberId ISqlDatabase.Writer => Store.State.Holder?.Member ?? MemberId.None;

    long ISqlDatabase.Bytes => Store.State.Length;

    internal PageStore Store { get; }

    internal string DirectoryPath { get; }

    /// <summary>The member is told of each change, and disposed of with this.</summary>
    internal DatabaseMember Attach(DatabaseMember member, Func<string?> refusal)
    {
        _refusal = refusal;
        return _member = member;
    }

    void IStateMachine.Apply(ApplyBatch batch)
    {
        Store.Apply(batch);
        _member?.Writes.Advance();
        _member?.Changes.Applied();
    }

    void IStateMachine.Tidy() => Store.Tidy();

    void IStateMachine.Flush() => Store.Flush();

    IStateImage IStateMachine.Capture() => Store.Capture();

    bool IStateMachine.MayUseReserve(ReadOnlyMemory<byte> command) => Store.MayUseReserve(command);

    void IStateMachine.Restore(Stream image, LogPosition applied)
    {
        Store.Restore(image, applied);
        _member?.Changes.Replaced();
    }

    Task ISqlDatabase.RunAsync(ReadOnlyMemory<byte> script, bool writes, Stream results, CancellationToken cancellationToken) => _member is { } member
        ? ScriptRunner.RunAsync(member, script, writes, results, cancellationToken)
        : throw new Hosting.RefusedException(Hosting.RefusalReason.NoLeader, "the database has not started yet");

    void IDisposable.Dispose()
    {
        _member?.Dispose();
        Store.Dispose();
        _disk.Dispose();
    }
}
