using System.Globalization;

namespace Veche.Client;

/// <summary>
/// A lease that is kept alive until it is disposed. Keys attached to it are deleted with it. A timer cancels <see cref="Lost"/> a safety margin before
/// the cluster can expire the lease, counted on this process's clock from when the last acknowledged keep-alive was sent.
/// </summary>
public sealed class VecheLease : IAsyncDisposable
{
    /// <summary>A timer cannot be set to more than 49 days, and leases may live longer.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly object _lock = new();
    private readonly VecheClient? _client;
    private readonly LossSignal _lost;
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationTokenRegistration _lostByTest;
    private readonly ITimer? _deadline;
    private readonly bool _isKeptAlive;
    private readonly Lazy<Task> _disposal;
    private long _confirmed;
    private bool _hasEnded;
    private volatile bool _isGone;

    internal VecheLease(VecheClient client, long id, TimeSpan timeToLive, long askedAt, bool keepAlive)
    {
        _client = client;
        Id = id;
        TimeToLive = timeToLive;
        _confirmed = askedAt;
        _isKeptAlive = keepAlive;
        _lost = new LossSignal(client.Log);
        _disposal = new Lazy<Task>(RevokeAsync);
        _deadline = client.Time.CreateTimer(_ => CheckDeadline(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        CheckDeadline();
        if (keepAlive)
        {
            _ = Task.Run(() => KeepAliveAsync(client));
        }
    }

    /// <summary>A lease without a cluster, for tests that replace <see cref="IVecheClient"/>.</summary>
    /// <param name="id">The lease ID.</param>
    /// <param name="timeToLive">The TTL to report.</param>
    /// <param name="lost">Cancel it to simulate the loss of the lease.</param>
    public VecheLease(long id, TimeSpan timeToLive, CancellationToken lost = default)
    {
        Id = id;
        TimeToLive = timeToLive;
        _lost = new LossSignal(null);
        _disposal = new Lazy<Task>(RevokeAsync);
        _lostByTest = lost.Register(() => End());
    }

    /// <summary>The lease ID.</summary>
    public long Id { get; }

    /// <summary>How long the lease lives without a keep-alive, as the server granted it.</summary>
    public TimeSpan TimeToLive { get; private set; }

    /// <summary>
    /// Cancelled when the lease is about to expire (see <see cref="VecheClientOptions.LeaseSafetyMargin"/>), was revoked, or is disposed. Pass it to work
    /// that must stop without the lease. A paused process sees it late, so only a fencing token makes such work safe.
    /// </summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>True when <see cref="Lost"/> is cancelled. It reads the clock too, so it is right even when the timer is late.</summary>
    public bool IsLost
    {
        get
        {
            CheckDeadline();
            return Lost.IsCancellationRequested;
        }
    }

    /// <summary>As <see cref="Lost"/>, for the client's own callbacks, which must not wait behind the user's.</summary>
    internal CancellationToken Ended => _ended.Token;

    /// <summary>The locks that this lease holds or waits for.</summary>
    internal LockClaims Claims { get; } = new();

    /// <summary>
    /// Cancels <see cref="Lost"/>, stops the keep-alives and revokes the lease, which deletes its keys. If that fails, the lease expires by itself.
    /// May be called more than once, and from a callback of <see cref="Lost"/>.
    /// </summary>
    public ValueTask DisposeAsync() => new(_disposal.Value);

    internal void ThrowIfLost()
    {
        if (IsLost)
        {
            throw new LeaseLostException(Id);
        }
    }

    private static TimeSpan AtMost(TimeSpan wait) => wait < LongestWait ? wait : LongestWait;

    private TimeSpan UntilExpiry(VecheClient client)
    {
        lock (_lock)
        {
            return TimeToLive - client.Time.GetElapsedTime(_confirmed);
        }
    }

    /// <summary>Ends the lease if its deadline has passed, and otherwise sets the timer to it.</summary>
    private void CheckDeadline()
    {
        if (_client is not { } client)
        {
            return;
        }

        TimeSpan left = UntilExpiry(client) - client.Options.MarginOf(TimeToLive);
        if (left <= TimeSpan.Zero)
        {
            Lose(client);
            return;
        }

        lock (_lock)
        {
            if (!_hasEnded)
            {
                // Timers count whole milliseconds.
                _deadline!.Change(TimeSpan.FromMilliseconds(Math.Ceiling(AtMost(left).TotalMilliseconds)), Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Lose(VecheClient client)
    {
        if (End() && _isKeptAlive)
        {
            client.Log.LeaseIsLost(Id.ToString("x", CultureInfo.InvariantCulture));
        }
    }

    /// <returns>False when it had ended before.</returns>
    private bool End()
    {
        bool isFirst;
        lock (_lock)
        {
            isFirst = !_hasEnded;
            _hasEnded = true;
            _deadline?.Dispose();
        }

        _lost.Raise();
        Claims.LoseAll();
        _ = _ended.CancelAsync();
        return isFirst;
    }

    private async Task RevokeAsync()
    {
        // First, so that the holders of this lease's locks know before the revocation hands the locks on.
        End();
        _lostByTest.Unregister();
        if (_client is null || _isGone || UntilExpiry(_client) <= TimeSpan.Zero)
        {
            return;
        }

        try
        {
            await _client.Leases.RevokeAsync(Id).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is VecheException or ObjectDisposedException)
        {
            _client.Log.RevokeFailed(Id.ToString("x", CultureInfo.InvariantCulture), exception.Message);
        }
    }

    private async Task KeepAliveAsync(VecheClient client)
    {
        try
        {
            while (!Ended.IsCancellationRequested)
            {
                await Task.Delay(await RenewAsync(client).ConfigureAwait(false), client.Time, Ended).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The lease has ended, or the client is disposed and the timer will end it.
        }
    }

    /// <returns>The delay until the next keep-alive.</returns>
    private async Task<TimeSpan> RenewAsync(VecheClient client)
    {
        long asked = client.Time.GetTimestamp();
        try
        {
            if (await client.Leases.KeepAliveOnceAsync(Id, Ended).ConfigureAwait(false) is not { } timeToLive)
            {
                _isGone = true;
                Lose(client);
                return TimeSpan.Zero;
            }

            lock (_lock)
            {
                (TimeToLive, _confirmed) = (timeToLive, asked);
            }

            CheckDeadline();
            TimeSpan untilNext = (timeToLive / 3) - client.Time.GetElapsedTime(asked);
            return untilNext > TimeSpan.Zero ? AtMost(untilNext) : TimeSpan.Zero;
        }
        catch (VecheException)
        {
            return client.Options.RetryDelay;
        }
    }
}
