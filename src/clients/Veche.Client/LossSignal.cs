using Veche.Client.Telemetry;

namespace Veche.Client;

/// <summary>
/// A token that says that a lease or a lock is lost. Callbacks run on the thread pool and the client never waits for them, so a callback may block,
/// throw, or dispose what was lost.
/// </summary>
internal sealed class LossSignal(ClientLog? log)
{
    private readonly CancellationTokenSource _source = new();

    public CancellationToken Token => _source.Token;

    /// <summary>The token is cancelled when this returns.</summary>
    public void Raise() => _ = _source.CancelAsync().ContinueWith(
        callbacks => log?.LostCallbackFailed(callbacks.Exception!), CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
}
