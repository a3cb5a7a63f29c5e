using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// The base class for an in-memory state with raw byte commands. Implement how to apply a command, and how to save and load the state.
/// <see cref="TypedStateMachine"/> adds typed commands and exactly-once retries.
/// </summary>
public abstract class InMemoryStateMachine : IStateMachine
{
    /// <inheritdoc/>
    public LogPosition Applied { get; private set; }

    /// <inheritdoc/>
    public bool IsDurable => false;

    /// <inheritdoc/>
    public long DurableIndex => 0;

    /// <inheritdoc/>
    public void Apply(ApplyBatch batch)
    {
        for (int i = 0; i < batch.Count; i++)
        {
            Committed entry = batch.Entries[i];
            if (entry.Kind == EntryKind.Command)
            {
                try
                {
                    batch.SetResult(i, Apply(entry.Data.Span));
                }
                catch (Exception exception) when (exception is not StateDamagedException)
                {
                    throw new StateMachineFailedException(GetType(), entry.Position, exception) { IsOfHandler = true };
                }
            }

            Applied = entry.Position;
        }
    }

    /// <inheritdoc/>
    public void Flush()
    {
        // Nothing to do: the replica writes snapshot files, because IsDurable is false.
    }

    /// <inheritdoc/>
    public IStateImage Capture() => StateImage.Of(Applied, Freeze(), Save, spillTo: null);

    IStateImage IStateMachine.CaptureOrSpill(Func<Stream>? spillTo) => StateImage.Of(Applied, Freeze(), Save, spillTo);

    /// <inheritdoc/>
    public void Restore(Stream image, LogPosition applied)
    {
        Load(image);
        Applied = applied;
    }

    /// <summary>
    /// Applies a command and returns the result for its proposer. Must be deterministic, and must report an invalid command in the result. An exception stops
    /// the member (<see cref="StateMachineFailedException"/>).
    /// </summary>
    protected abstract object? Apply(ReadOnlySpan<byte> command);

    /// <summary>Writes the whole state. Commands wait meanwhile, unless <see cref="Freeze"/> is overridden.</summary>
    protected abstract void Save(Stream destination);

    /// <summary>Replaces the whole state with what <see cref="Save"/> wrote. When it throws, the state must be unchanged.</summary>
    protected abstract void Load(Stream source);

    /// <summary>
    /// Lets a snapshot be written beside later commands. Takes a cheap copy of the state, such as a reference to an immutable collection or an array of
    /// immutable values, and returns a delegate that writes the copy in the format of <c>Save</c>. The delegate runs later on another thread, so it must not
    /// read the live state. The default returns null, and commands then wait for <c>Save</c>.
    /// </summary>
    protected virtual Action<Stream>? Freeze() => null;
}
