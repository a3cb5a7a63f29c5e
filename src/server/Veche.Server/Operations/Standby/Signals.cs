namespace Veche.Server.Standby;

internal static class Signals
{
    /// <summary>Waits for a signal, but no longer than a time. Only cancellation throws.</summary>
    public static async Task WithinAsync(this Task signal, TimeSpan time, TimeProvider clock, CancellationToken cancellationToken)
    {
        await signal.WaitAsync(time, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }
}
