using Veche.Api.V1;
using Veche.Client.Transport;

namespace Veche.Client;

/// <summary>
/// A session for exactly-once writes; set it as <see cref="CallSettings.Session"/>. The cluster replicates the outcomes of the session's last writes, so a
/// retry at any member returns the first result. A session that is idle for long is evicted, and its writes are then rejected.
/// </summary>
public sealed class ClientSession : IAsyncDisposable
{
    private readonly VecheClient? _client;
    private readonly SemaphoreSlim _window;
    private long _last;

    internal ClientSession(VecheClient client, string id, int window)
        : this(id, window) => _client = client;

    /// <summary>A session without a cluster, for tests that replace <see cref="IVecheClient"/>.</summary>
    public ClientSession(string id, int window = 1)
    {
        Id = id;
        Window = window;
        _window = new SemaphoreSlim(window, window);
    }

    /// <summary>The session ID, in hexadecimal.</summary>
    public string Id { get; }

    /// <summary>The maximum number of writes in flight; further ones wait.</summary>
    public int Window { get; }

    /// <summary>Closes the session. If that fails, the cluster evicts it later.</summary>
    public async ValueTask DisposeAsync()
    {
        _window.Dispose();
        if (_client is null)
        {
            return;
        }

        try
        {
            await _client.CallAsync(
                "session close",
                Attempts.Of((member, call) => new Sessions.SessionsClient(member).CloseAsync(new CloseSessionRequest { Session = Id }, call)),
                Repetition.Harmless,
                isWrite: true,
                CancellationToken.None).ConfigureAwait(false);
        }
        catch (VecheException)
        {
            // It is evicted in time.
        }
    }

    internal async Task<Turn> BeginAsync(CancellationToken cancellationToken)
    {
        await _window.WaitAsync(cancellationToken).ConfigureAwait(false);
        return new Turn(_window, Interlocked.Increment(ref _last));
    }

    /// <summary>The number of one write, which keeps a place in the window until it is done.</summary>
    internal readonly struct Turn(SemaphoreSlim window, long sequence) : IDisposable
    {
        public long Sequence => sequence;

        public void Dispose()
        {
            try
            {
                window.Release();
            }
            catch (ObjectDisposedException)
            {
                // The session was closed meanwhile.
            }
        }
    }
}
