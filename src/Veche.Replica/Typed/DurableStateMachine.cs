using System.Buffers.Binary;
using System.Text.Json.Serialization;
using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// A <see cref="TypedStateMachine"/> that keeps its state in a transactional store, such as SQLite. Handlers write into one open transaction. Now and then
/// <see cref="Commit"/> ends it together with a checkpoint: the applied position and the results kept for retries. After a crash the store is back at a
/// checkpoint, and the member applies the log from there.
/// </summary>
public abstract class DurableStateMachine : TypedStateMachine, Integrity.IRepairableState
{
    private const int PositionBytes = 16;

    /// <summary>Keeps a commit from seeing half a batch.</summary>
    private readonly Lock _changing = new();
    private long _durableIndex;

    /// <summary>A call into the store has thrown, so the open transaction may be incomplete or rolled back. It must not be committed or built on.</summary>
    private bool _isBroken;
    private volatile string? _damage;

    /// <inheritdoc cref="TypedStateMachine(JsonSerializerContext, ResultRetention?)"/>
    protected DurableStateMachine(JsonSerializerContext formats, ResultRetention? limits = null)
        : base(formats, limits)
    {
    }

    /// <inheritdoc cref="TypedStateMachine(ICommandSerializer, ResultRetention?)"/>
    protected DurableStateMachine(ICommandSerializer serializer, ResultRetention? limits = null)
        : base(serializer, limits)
    {
    }

    /// <inheritdoc/>
    public sealed override bool IsDurable => true;

    /// <inheritdoc/>
    public sealed override long DurableIndex => Volatile.Read(ref _durableIndex);

    /// <inheritdoc/>
    public sealed override void Apply(ApplyBatch batch)
    {
        lock (_changing)
        {
            ThrowIfBroken();
            BreakOnFailure(() => base.Apply(batch));
            if (IsCommitDue && !IsOnTrial)
            {
                CommitCheckpoint(syncs: false);
            }
        }
    }

    /// <inheritdoc/>
    public sealed override void Flush()
    {
        lock (_changing)
        {
            // A failure was reported to the caller that met it.
            if (!_isBroken)
            {
                CommitCheckpoint();
            }
        }
    }

    /// <inheritdoc/>
    public sealed override void Restore(Stream image, LogPosition applied)
    {
        lock (_changing)
        {
            BreakOnFailure(() => base.Restore(image, applied));
            _isBroken = false;
            _damage = DamageOfLoaded;
            CommitCheckpoint();
        }
    }

    /// <summary>Continues from the checkpoint that the store holds. Call it in the constructor, unless the store is new.</summary>
    /// <param name="checkpoint">The bytes that the last <see cref="Commit"/> stored.</param>
    protected void Resume(byte[] checkpoint)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        using var tables = new MemoryStream(checkpoint, PositionBytes, checkpoint.Length - PositionBytes);
        ReadTables(tables, hasActive: () => tables.Position < tables.Length);
        Applied = new LogPosition(BinaryPrimitives.ReadInt64LittleEndian(checkpoint), BinaryPrimitives.ReadInt64LittleEndian(checkpoint.AsSpan(8)));
        _durableIndex = Applied.Index;
    }

    /// <summary>
    /// Stores the checkpoint in the open transaction, commits it so that it survives a power loss, and begins the next. Commands wait meanwhile, and
    /// reads may run beside it. An exception stops the member.
    /// </summary>
    protected abstract void Commit(byte[] checkpoint);

    /// <summary>
    /// Pins the committed state for another member, for example by a read transaction. Called right after <see cref="Commit"/>. The image is written later,
    /// beside further commands, and <see cref="TypedStateMachine.Load"/> reads it into the open transaction.
    /// </summary>
    protected abstract IStateImage OpenImage();

    /// <inheritdoc/>
    protected sealed override void Save(Stream destination)
    {
        using IStateImage image = OpenImage();
        image.WriteTo(destination);
    }

    /// <summary>Not used: <see cref="OpenImage"/> takes its place.</summary>
    protected sealed override Action<Stream>? Freeze() => null;

    internal sealed override bool IsBroken => _isBroken && _damage is null;

    /// <summary>What was found wrong with the store, on any thread; null for nothing. The host then has the state replaced.</summary>
    internal string? Damage
    {
        get => _damage;
        set => _damage = value;
    }

    /// <summary>A state that ends before the log counts as damaged. Otherwise the member does not start: its state may be on a volume that is not mounted.</summary>
    internal virtual bool IsRepairedAfterGap => false;

    bool Integrity.IRepairableState.IsRepairedAfterGap => IsRepairedAfterGap;

    string? Integrity.IRepairableState.Damage
    {
        get => Damage;
        set => Damage = value;
    }

    /// <summary>What the last <c>Load</c> has found wrong with its image; null for nothing.</summary>
    private protected string? DamageOfLoaded { get; set; }

    /// <summary>The damage to the store that an exception shows; null for none.</summary>
    internal virtual string? DamageIn(Exception exception) => null;

    /// <summary>At the last commit; null when they are not known. Read by any thread.</summary>
    internal virtual (long Bytes, long FreeBytes, long WalBytes)? FileSizes => null;

    internal sealed override IStateImage CaptureState(Func<Stream>? spillTo)
    {
        lock (_changing)
        {
            ThrowIfBroken();
            CommitCheckpoint();
            return OpenImage();
        }
    }

    /// <summary>The open transaction has grown enough.</summary>
    internal virtual bool IsCommitDue => false;

    /// <summary>Commits the open transaction with a checkpoint. Without a sync, a power loss may take the commit back.</summary>
    internal virtual void Store(bool syncs) => Commit(Checkpoint());

    /// <summary>Runs a call while nothing is applied or committed.</summary>
    internal T WhileLocked<T>(Func<T> call)
    {
        lock (_changing)
        {
            ThrowIfBroken();
            return call();
        }
    }

    /// <summary>The same after a commit of all that is applied.</summary>
    internal T WhileCommitted<T>(Func<T> call) => WhileLocked(() =>
    {
        CommitCheckpoint(syncs: false);
        return call();
    });

    /// <summary>Closes the store between two calls into it, and makes no further ones.</summary>
    internal void Close(Action close)
    {
        lock (_changing)
        {
            _isBroken = true;
            close();
        }
    }

    /// <summary>Continues by a part of the <see cref="ResultJournal"/>, after <see cref="Resume"/>.</summary>
    internal void ResumePart(byte[] part) => Applied = ResultJournal.Replay(part, this);

    internal byte[] Checkpoint()
    {
        using var checkpoint = new MemoryStream();
        Span<byte> position = stackalloc byte[PositionBytes];
        BinaryPrimitives.WriteInt64LittleEndian(position, Applied.Index);
        BinaryPrimitives.WriteInt64LittleEndian(position[8..], Applied.Term);
        checkpoint.Write(position);
        FreezeTables()(checkpoint);
        return checkpoint.ToArray();
    }

    private protected void CommitCheckpoint(bool syncs = true)
    {
        try
        {
            BreakOnFailure(() => Store(syncs));
            Volatile.Write(ref _durableIndex, syncs ? Applied.Index : _durableIndex);
        }
        catch (Exception exception) when (exception is not StateDamagedException || _damage is null)
        {
            // Not an IOException, after which the host would go on and save again later.
            throw new InvalidOperationException($"{GetType().Name} could not save its state: {exception.Message}", exception);
        }
    }

    private protected void BreakOnFailure(Action call)
    {
        try
        {
            call();
        }
        catch (Exception exception) when (exception is not StateMachineFailedException { IsRolledBack: true })
        {
            _isBroken = true;
            if (DamageIn(exception) is { } damage)
            {
                _damage = damage;
                throw new StateDamagedException(damage, exception);
            }

            throw;
        }
    }

    private void ThrowIfBroken()
    {
        if (_isBroken && _damage is { } damage)
        {
            throw new StateDamagedException(damage);
        }

        if (_isBroken)
        {
            throw new InvalidOperationException($"The store of {GetType().Name} has failed. Restart the member: it continues from the last checkpoint.");
        }
    }
}
