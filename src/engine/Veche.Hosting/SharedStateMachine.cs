using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// Wraps a state machine so that any thread can read it while a member applies entries. Pass the wrapper to <see cref="ReplicaHost.Start"/>, and read through
/// <see cref="Read"/>. Reads run concurrently with each other, and see the state between two batches of entries. A waiting batch runs before later reads.
/// </summary>
/// <param name="inner">The state machine, which no other code may use from now on.</param>
public sealed class SharedStateMachine<TStateMachine>(TStateMachine inner) : IStateMachine
    where TStateMachine : class, IStateMachine
{
    private readonly ReaderWriterLockSlim _lock = new();
    private string? _unreadable;
    private volatile string? _quarantine;

    /// <summary>Null while no caller waits for a change.</summary>
    private TaskCompletionSource? _changed;

    /// <inheritdoc/>
    public LogPosition Applied => inner.Applied;

    /// <inheritdoc/>
    public bool IsDurable => inner.IsDurable;

    /// <inheritdoc/>
    public long DurableIndex => inner.DurableIndex;

    /// <inheritdoc/>
    public bool NeedsTidying => inner.NeedsTidying;

    IStateMachine IStateMachine.Unwrapped => inner.Unwrapped;

    /// <summary>Completes after the next batch of entries or the next snapshot. Take it before <see cref="Read"/>, so that no change is missed.</summary>
    public Task NextChangeAsync()
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return (Interlocked.CompareExchange(ref _changed, changed, null) ?? changed).Task;
    }

    /// <summary>
    /// Reads this member's current state. For a linearizable read, await <see cref="IReplicaHost.ReadBarrierAsync(CancellationToken)"/> first. The state
    /// changes after the call, so return a copy or an immutable value, such as a number, a record or <c>ToList()</c>. Do not return one of the state's
    /// collections, or a lazy query over one.
    /// </summary>
    /// <param name="read">Must change nothing and return soon, because entries wait for it.</param>
    /// <exception cref="RefusedException">The state machine threw during a change, or its state is damaged or differs from the majority's.</exception>
    public TResult Read<TResult>(Func<TStateMachine, TResult> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        _lock.EnterReadLock();
        try
        {
            if (_unreadable is { } reason)
            {
                throw new RefusedException(RefusalReason.Stopping, $"the state cannot be read: {reason}");
            }

            if (_quarantine is { } differs)
            {
                throw new RefusedException(RefusalReason.StateDiffers, differs);
            }

            return RefuseTask(read);
        }
        finally
        {
            _lock.ExitReadLock();
        }
    }

    /// <inheritdoc/>
    public void Apply(ApplyBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        Change(
            () =>
            {
                try
                {
                    inner.Apply(batch);
                }
                catch (Exception exception) when (exception is not (StateMachineFailedException or StateDamagedException or StateFullException))
                {
                    throw new StateMachineFailedException(typeof(TStateMachine), batch.Entries[0].Position, exception);
                }
            });
    }

    /// <inheritdoc/>
    public void Tidy() => Change(inner.Tidy);

    /// <inheritdoc/>
    public void Restore(Stream image, LogPosition applied)
    {
        _lock.EnterWriteLock();
        try
        {
            inner.Restore(image, applied);
            _unreadable = null;
        }
        finally
        {
            EndChange();
        }
    }

    /// <inheritdoc/>
    public void Flush() => inner.Flush();

    /// <inheritdoc/>
    public IStateImage Capture() => inner.Capture();

    IStateImage IStateMachine.CaptureOrSpill(Func<Stream>? spillTo) => inner.CaptureOrSpill(spillTo);

    /// <inheritdoc/>
    public bool IsForWitnesses(ReadOnlyMemory<byte> command) => inner.IsForWitnesses(command);

    /// <inheritdoc/>
    public bool MayUseReserve(ReadOnlyMemory<byte> command) => inner.MayUseReserve(command);

    /// <inheritdoc/>
    public IStateImage CaptureForWitness() => inner.CaptureForWitness();

    void IStateMachine.Quarantine(string? reason)
    {
        _quarantine = reason;
        Interlocked.Exchange(ref _changed, null)?.SetResult();
    }

    private TResult RefuseTask<TResult>(Func<TStateMachine, TResult> read)
    {
        TResult result = read(inner);
        return result is Task
            ? throw new ArgumentException(
                "The read returned a task, which would go on reading while the state changes. Read what is needed first, and await afterwards.", nameof(read))
            : result;
    }

    private void EndChange()
    {
        _lock.ExitWriteLock();
        Interlocked.Exchange(ref _changed, null)?.SetResult();
    }

    private void Change(Action change)
    {
        _lock.EnterWriteLock();
        try
        {
            change();
        }
        catch (Exception exception) when (exception is not (StateFullException or StateMachineFailedException { IsRolledBack: true }))
        {
            // Perhaps half of the change is in the state.
            _unreadable = exception.Message;
            throw;
        }
        finally
        {
            EndChange();
        }
    }
}
