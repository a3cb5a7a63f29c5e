using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// A full volume under the state, which need not be the volume of the log. A write that finds no space is retried until it succeeds, and commands are refused
/// meanwhile. Only a retry tells that there is space again: a disk quota does not show in the free bytes. Safe to use from several threads.
/// </summary>
internal sealed class StateSpace(Lifetime life, HostLog log, Action? releaseBallast = null)
{
    private const int MinBackoffMs = 50;

    /// <summary>Each attempt writes until the volume is full again.</summary>
    private const int MaxBackoffMs = 3200;

    private int _waiting;

    /// <summary>True while a write waits for space.</summary>
    public bool IsFull => Volatile.Read(ref _waiting) > 0;

    /// <summary>Runs a write, and blocks the thread for as long as it throws <see cref="StateFullException"/>.</summary>
    /// <returns>False when the member stops first; the write is not done then.</returns>
    public bool TryRun(Action write)
    {
        string reason;
        try
        {
            write();
            return true;
        }
        catch (StateFullException exception)
        {
            reason = exception.Message;
        }

        Interlocked.Increment(ref _waiting);
        try
        {
            log.StateWaitsForSpace(reason);
            releaseBallast?.Invoke();
            return Retry(write);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private bool Retry(Action write)
    {
        using var stopping = new ManualResetEventSlim();
        using CancellationTokenRegistration registration = life.Stopping.Register(stopping.Set);
        for (int backoffMs = MinBackoffMs; !stopping.Wait(backoffMs);)
        {
            try
            {
                write();
                log.StateHasSpace();
                return true;
            }
            catch (StateFullException)
            {
                backoffMs = Math.Min(2 * backoffMs, MaxBackoffMs);
            }
        }

        return false;
    }
}
