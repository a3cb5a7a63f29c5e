using Veche.Client.Transport;

namespace Veche.Client;

/// <summary>
/// One contender's key in the queue of a lock or an election (see <see cref="Contenders"/>), from its creation to its removal. It outlives connections
/// and members.
/// </summary>
internal sealed class ContenderPlace
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    private readonly object _lock = new();
    private readonly VecheClient _client;
    private readonly LossSignal _lost;
    private readonly CancellationTokenSource _leaving = new();
    private readonly TaskCompletionSource _firstRemovalAttempt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _entering = Task.CompletedTask;

    private ContenderPlace(VecheClient client, string name, VecheLease lease)
    {
        _client = client;
        _lost = new LossSignal(client.Log);
        Name = name;
        Key = Contenders.KeyOf(name, lease.Id);
        Lease = lease;
    }

    public string Name { get; }

    public Bytes Key { get; }

    /// <summary>The key's create revision; 0 until it is known.</summary>
    public long Revision { get; private set; }

    public VecheLease Lease { get; }

    /// <summary>Cancelled when the lease ends or the key is deleted, unless the holder has left before.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Completes when the key is gone, or will go with its lease; null until the contender leaves.</summary>
    public Task? Removal { get; private set; }

    /// <summary>Joins the queue and waits for the turn. A failure leaves no key behind; after a cancellation it goes in the background.</summary>
    /// <param name="client">The client.</param>
    /// <param name="name">The lock or election.</param>
    /// <param name="lease">Holds the key.</param>
    /// <param name="value">The key's value.</param>
    /// <param name="maxHolders">How many shared contenders may hold it at once; 1 for an exclusive one.</param>
    /// <param name="wait">Limits only the wait for other contenders, so that zero still finds out whether the lock is free.</param>
    /// <param name="cancellationToken">Cancels the acquisition.</param>
    public static async Task<ContenderPlace> AcquireAsync(
        VecheClient client, string name, VecheLease lease, Bytes value, int maxHolders, TimeSpan? wait, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(lease);
        if (wait != Timeout.InfiniteTimeSpan && (wait < TimeSpan.Zero || wait > LongestWait))
        {
            throw new ArgumentOutOfRangeException(nameof(wait), wait, "The wait must be from zero to 49 days, or null for no limit.");
        }

        cancellationToken.ThrowIfCancellationRequested();
        lease.ThrowIfLost();
        var place = new ContenderPlace(client, name, lease);
        await lease.Claims.ClaimAsync(place, cancellationToken).ConfigureAwait(false);
        try
        {
            place._entering = place.EnterAsync(value);
            await place._entering.WaitAsync(cancellationToken).ConfigureAwait(false);
            long revision = await place.WaitForTurnAsync(maxHolders, wait, cancellationToken).ConfigureAwait(false);
            lease.ThrowIfLost();
            _ = Task.Run(() => place.MonitorAsync(revision), CancellationToken.None);
            return place;
        }
        catch (Exception exception)
        {
            await place.LeaveAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            if (exception is OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                lease.ThrowIfLost();
                throw new TimeoutException($"'{name}' was not acquired within {wait}: others held it or were ahead in its queue.");
            }

            if (CallFailure.FoundNoLease(exception))
            {
                throw new LeaseLostException(lease.Id);
            }

            throw;
        }
    }

    /// <summary>False when the key is no longer this contender's.</summary>
    public async Task<bool> SetValueAsync(Bytes value, CancellationToken cancellationToken) =>
        (await _client.CommitAsync(
            new Transaction { IsIdempotent = true }.When(Condition.CreatedAt(Key, Revision)).Then(Operation.Put(Key, value, Lease)),
            null,
            cancellationToken).ConfigureAwait(false)).Succeeded;

    public void Lose()
    {
        lock (_lock)
        {
            if (Removal is null)
            {
                _lost.Raise();
            }
        }
    }

    /// <summary>Completes after one attempt to delete the key. If that fails, more follow in the background while the lease lives.</summary>
    public Task LeaveAsync()
    {
        lock (_lock)
        {
            Removal ??= Task.Run(RemoveAsync);
        }

        return _firstRemovalAttempt.Task;
    }

    private bool IsOwn(Item item) => item.Key == Key && item.CreateRevision == Revision && item.Lease == Lease.Id;

    private async Task EnterAsync(Bytes value)
    {
        // A retry finds its own key. It cannot be cancelled, because the key might then be created after the cleanup has looked for it.
        Transaction enter = new Transaction { IsIdempotent = true }
            .When(Condition.Missing(Key))
            .Then(Operation.Put(Key, value, Lease))
            .Otherwise(Operation.Read(KeyRange.Of(Key)));
        TransactionResult entered = await _client.CommitAsync(enter).ConfigureAwait(false);
        Revision = entered.Succeeded ? entered.Info.Revision : entered.Reads[0]![0].CreateRevision;
        if (!entered.Succeeded && entered.Reads[0]![0].Value != value)
        {
            await SetValueAsync(value, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <returns>The revision at which the contender was found to hold the lock.</returns>
    private async Task<long> WaitForTurnAsync(int maxHolders, TimeSpan? wait, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(wait ?? Timeout.InfiniteTimeSpan, _client.Time);
        using var asked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Lease.Ended);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(asked.Token, limit.Token);
        while (true)
        {
            try
            {
                // Linearizable whatever the defaults are: a decision on a stale state lets two in.
                (List<Item> queue, long revision) = await Contenders.ReadAsync(_client, Name, CallSettings.Linearizable, asked.Token).ConfigureAwait(false);
                if (!queue.Exists(IsOwn))
                {
                    throw new LeaseLostException(Lease.Id);
                }

                List<Item> ahead = queue.FindAll(item => item.CreateRevision < Revision);
                if (ahead.FindLast(item => maxHolders == 1 || item.Value != Contenders.Shared) is { } blocker)
                {
                    await WaitUntilFewerAsync([blocker.Key], 1, revision, any.Token).ConfigureAwait(false);
                }
                else if (ahead.Count >= maxHolders)
                {
                    await WaitUntilFewerAsync([.. ahead.Select(static item => item.Key)], maxHolders, revision, any.Token).ConfigureAwait(false);
                }
                else
                {
                    return revision;
                }
            }
            catch (VecheUnavailableException) when (!limit.IsCancellationRequested)
            {
                // The place in the queue lasts as long as the lease, and so does the wait.
                await Task.Delay(_client.Options.RetryDelay, _client.Time, asked.Token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns when fewer than <paramref name="count"/> of the keys are in the queue, or when changes may have been missed.</summary>
    private async Task WaitUntilFewerAsync(HashSet<Bytes> keys, int count, long revision, CancellationToken cancellationToken)
    {
        KeyRange range = keys.Count == 1 ? KeyRange.Of(keys.Single()) : Contenders.RangeOf(Name);
        await foreach (WatchBatch batch in WatchAsync(range, revision, cancellationToken).ConfigureAwait(false))
        {
            keys.ExceptWith(
                batch.Changes.Where(change => change.IsDeletion || !Contenders.Includes(Name, change.Item)).Select(static change => change.Item.Key));
            if (batch.IsReread || keys.Count < count)
            {
                return;
            }
        }
    }

    private IAsyncEnumerable<WatchBatch> WatchAsync(KeyRange range, long after, CancellationToken cancellationToken) =>
        _client.WatchAsync(range, new WatchOptions { FromRevision = after + 1, RereadWhenCompacted = true, RereadWhenInterrupted = true }, cancellationToken);

    /// <summary>Watches the holder's own key, which an operator or a restore may remove while the lease lives on.</summary>
    private async Task MonitorAsync(long revision)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_leaving.Token, Lease.Ended);
        try
        {
            string reason = await WaitUntilTakenAsync(revision, ended.Token).ConfigureAwait(false);
            Lose();
            if (Lost.IsCancellationRequested)
            {
                _client.Log.LockIsLost(Revision, reason);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The holder has left, or the lease reports the loss.
        }
    }

    /// <returns>Why the holder can no longer rely on its key.</returns>
    private async Task<string> WaitUntilTakenAsync(long revision, CancellationToken cancellationToken)
    {
        for (bool isRetry = false; ; isRetry = true)
        {
            try
            {
                if (isRetry)
                {
                    await Task.Delay(_client.Options.MaxRetryDelay, _client.Time, cancellationToken).ConfigureAwait(false);
                    RangeResult now = await _client.RangeAsync(KeyRange.Of(Key), null, CallSettings.Linearizable, cancellationToken).ConfigureAwait(false);
                    if (!now.Items.Any(IsOwn))
                    {
                        return "its key is gone";
                    }

                    revision = now.Info.Revision;
                }

                await foreach (WatchBatch batch in WatchAsync(KeyRange.Of(Key), revision, cancellationToken).ConfigureAwait(false))
                {
                    if (batch is { IsReread: true, Changes: [] } || batch.Changes.Any(change => change.IsDeletion || !IsOwn(change.Item)))
                    {
                        return "its key was deleted or replaced";
                    }
                }
            }
            catch (VecheRefusedException exception) when (CallFailure.IsAccessDenied(exception.Code, exception.Message))
            {
                return $"its key cannot be watched: {exception.Message}";
            }
            catch (VecheException exception)
            {
                _client.Log.WatchMovesOn(revision + 1, exception.Message);
            }
        }
    }

    private async Task RemoveAsync()
    {
        try
        {
            await _leaving.CancelAsync().ConfigureAwait(false);
            await _entering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            while (!Lease.IsLost && !await TryDeleteAsync().ConfigureAwait(false))
            {
                _firstRemovalAttempt.TrySetResult();
                await Task.Delay(_client.Options.MaxRetryDelay, _client.Time, Lease.Ended).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The lease is no longer kept alive, and the key goes with it.
        }
        finally
        {
            Lease.Claims.Release(this);
            _firstRemovalAttempt.TrySetResult();
        }
    }

    private async Task<bool> TryDeleteAsync()
    {
        try
        {
            // Always on condition, so that a delayed attempt cannot delete the key of a later acquisition.
            long created = Revision != 0
                ? Revision
                : (await _client.GetAsync(Key, CallSettings.Linearizable, Lease.Ended).ConfigureAwait(false))?.CreateRevision ?? 0;
            if (created != 0)
            {
                Transaction delete = new Transaction { IsIdempotent = true }
                    .When(Condition.CreatedAt(Key, created))
                    .Then(Operation.Delete(KeyRange.Of(Key)));
                await _client.CommitAsync(delete, null, Lease.Ended).ConfigureAwait(false);
            }

            return true;
        }
        catch (VecheException exception)
        {
            _client.Log.ReleaseFailed(Revision, exception.Message);

            // A user who may not read the key has not created it either.
            return Revision == 0 && exception is VecheRefusedException;
        }
    }
}
