using System.Buffers.Binary;
using System.Text.Json.Serialization;
using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// A <see cref="TypedStateMachine"/> that keeps its state in a transactional store. Handlers write into one open transaction. Now and then
/// <see cref="Commit"/> ends it together with a checkpoint: the applied position and the results kept for retries. After a crash the store is back at a
/// checkpoint, and the member applies the log from there.
/// </summary>
public abstract class DurableStateMachine : TypedStateMachine
{
    private const int PositionBytes = 16;

    /// <summary>Keeps a commit from seeing half a batch.</summary>
    private readonly Lock _changing = new();
    private long _durableIndex;

    /// <summary>A call into the store has thrown, so the open transaction may be incomplete or rolled back. It must not be committed or built on.</summary>
    private bool _isBroken;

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
            CommitCheckpoint();
        }
    }

    /// <summary>Continues from the checkpoint that the store holds. Call it in the constructor, unless the store is new.</summary>
    /// <param name="checkpoint">The bytes that the last <see cref="Commit"/> stored.</param>
    protected void Resume(byte[] checkpoint)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        using var tables = new MemoryStream(checkpoint, PositionBytes, checkpoint.Length - PositionBytes);
        LoadTables(tables);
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

    internal sealed override bool IsBroken => _isBroken;

    internal sealed override IStateImage CaptureState(Func<Stream>? spillTo)
    {
        lock (_changing)
        {
            ThrowIfBroken();
            CommitCheckpoint();
            return OpenImage();
        }
    }

    private byte[] Checkpoint()
    {
        using var checkpoint = new MemoryStream();
        Span<byte> position = stackalloc byte[PositionBytes];
        BinaryPrimitives.WriteInt64LittleEndian(position, Applied.Index);
        BinaryPrimitives.WriteInt64LittleEndian(position[8..], Applied.Term);
        checkpoint.Write(position);
        FreezeTables()(checkpoint);
        return checkpoint.ToArray();
    }

    private void CommitCheckpoint()
    {
        try
        {
            BreakOnFailure(() => Commit(Checkpoint()));
            Volatile.Write(ref _durableIndex, Applied.Index);
        }
        catch (Exception exception)
        {
            // Not an IOException, after which the host would go on and save again later.
            throw new InvalidOperationException($"{GetType().Name} could not save its state: {exception.Message}", exception);
        }
    }

    private void BreakOnFailure(Action call)
    {
        try
        {
            call();
        }
        catch
        {
            _isBroken = true;
            throw;
        }
    }

    private void ThrowIfBroken()
    {
        if (_isBroken)
        {
            throw new InvalidOperationException($"The store of {GetType().Name} has failed. Restart the member: it continues from the last checkpoint.");
        }
    }
}
