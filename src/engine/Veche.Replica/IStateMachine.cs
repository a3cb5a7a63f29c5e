using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// What a cluster replicates. Deterministic: the same entries in the same order give the same state on every member,
/// so no clock, randomness, or unordered enumeration may show in the state or the results.
/// <see cref="Apply"/>, <see cref="Capture"/> and <see cref="Restore"/> are never called at the same time as each other.
/// </summary>
public interface IStateMachine
{
    /// <summary>
    /// Position of the last entry whose effects the state holds; <see cref="LogPosition.Zero"/> for a new one. After a restart: what survived.
    /// </summary>
    LogPosition Applied { get; }

    /// <summary>
    /// True when the state survives a crash by itself (it is kept on disk); false when it lives in memory and is rebuilt from snapshot file and log.
    /// </summary>
    bool IsDurable { get; }

    /// <summary>
    /// Index up to which the state survives a crash by itself, without the log. A state machine that lives in memory returns
    /// the index it was restored from (0 for none); the replica then writes snapshot files before it drops log entries.
    /// </summary>
    long DurableIndex { get; }

    /// <summary>
    /// Applies committed entries, consecutive and in order, each exactly once, and fills in the results of those that ask for one. Must not throw for bad
    /// commands: their result says so. Any exception but those below stops the member.
    /// </summary>
    /// <exception cref="StateDamagedException">The state is damaged; the next call is <see cref="Restore"/>.</exception>
    /// <exception cref="StateFullException">There is no space, and nothing of the batch is applied; the same batch comes again.</exception>
    void Apply(ApplyBatch batch);

    /// <summary>
    /// Advances <see cref="DurableIndex"/> to <see cref="Applied"/>. May take long, and may run concurrently with <see cref="Apply"/>. Does nothing for an
    /// in-memory state machine.
    /// </summary>
    /// <exception cref="StateFullException">There is no space; it is called again.</exception>
    void Flush();

    /// <summary>The application's state machine, when this one only wraps it.</summary>
    internal IStateMachine Unwrapped => this;

    /// <summary>What each of its images begins with; empty when that is not known.</summary>
    internal ReadOnlySpan<byte> ImageMagic => default;

    /// <summary>Checks and reports are commands of its own, so the host neither hashes it nor carries reports.</summary>
    internal bool HashesItself => false;

    /// <summary>The state differs from the other members' and must not be read, for this reason; null when that is over. Called from any thread.</summary>
    internal void Quarantine(string? reason)
    {
    }

    /// <summary>True when deferred cleanup is pending. Default false.</summary>
    bool NeedsTidying => false;

    /// <summary>
    /// Does about a millisecond of deferred cleanup; new entries wait for it. While <see cref="NeedsTidying"/> is true, it is called repeatedly between
    /// applies, never concurrently with one. It must not change what reads return. Does nothing by default.
    /// </summary>
    /// <exception cref="StateDamagedException">The state is damaged; the next call is <see cref="Restore"/>.</exception>
    /// <exception cref="StateFullException">There is no space, and nothing has changed; it is called again.</exception>
    void Tidy()
    {
    }

    /// <summary>Pins an image of the current state. Must be cheap; the image is read later, concurrently with further applies.</summary>
    IStateImage Capture();

    /// <summary>The same for a state machine that has to copy its state: a large copy goes to the temporary file that the host opens for it.</summary>
    internal IStateImage CaptureOrSpill(Func<Stream>? spillTo) => Capture();

    /// <summary>
    /// True for a command that witnesses receive in full, such as a change of a member's address. It must hold no client data. The result must depend only on
    /// the command. Called from any thread. Default false.
    /// </summary>
    bool IsForWitnesses(ReadOnlyMemory<byte> command) => false;

    /// <summary>
    /// True for a command that frees space, or is needed to do so. It is accepted even while a full disk blocks all other commands. The result must depend only
    /// on the command. Called from any thread. Default false.
    /// </summary>
    bool MayUseReserve(ReadOnlyMemory<byte> command) => false;

    /// <summary>
    /// Pins an image for a witness, with only the effects of the commands that <see cref="IsForWitnesses"/> selects. <see cref="Restore"/> must accept it.
    /// </summary>
    /// <exception cref="NotSupportedException">The state machine does not support witnesses; the default.</exception>
    IStateImage CaptureForWitness() =>
        throw new NotSupportedException($"{GetType().Name} does not say what of its state a witness may have, so a witness cannot be sent a snapshot of it.");

    /// <summary>Atomically replaces the state with an image. When it throws, the state must be unchanged.</summary>
    /// <param name="image">What <see cref="IStateImage.WriteTo"/> wrote.</param>
    /// <param name="applied">Position of the last entry the image includes.</param>
    /// <exception cref="StateFullException">There is no space; the same image comes again.</exception>
    void Restore(Stream image, LogPosition applied);
}

/// <summary>A pinned image of a state machine.</summary>
public interface IStateImage : IDisposable
{
    /// <summary>Position of the last entry the image includes.</summary>
    LogPosition Applied { get; }

    /// <summary>Writes the image, sequentially, without holding all of it in memory.</summary>
    void WriteTo(Stream destination);
}

/// <summary>The stored state is unreadable or invalid. The member must not serve it, and replaces it with another member's state.</summary>
public sealed class StateDamagedException : IOException
{
    /// <summary>Creates the exception.</summary>
    public StateDamagedException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with its cause.</summary>
    public StateDamagedException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
