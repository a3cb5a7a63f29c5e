using Grpc.Core;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Logging;
using Veche.Client;

namespace Veche.Extensions;

/// <summary>Cache entries as keys of the cluster. The synchronous methods wait for the thread pool.</summary>
internal sealed partial class VecheCache(IVecheClient client, VecheCacheOptions settings, ILogger logger) : IDistributedCache
{
    private readonly ExpiryLeases _expiry = new(client, settings.TimeProvider);
    private readonly SlidingLeases? _sliding = SlidingLeases.Of(client);
    private readonly ManualClockWindows? _manualClock = ManualClockWindows.Of(settings.TimeProvider);

    private DateTimeOffset Now => settings.TimeProvider.GetUtcNow();

    public byte[]? Get(string key) => Task.Run(() => GetAsync(key)).GetAwaiter().GetResult();

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Task.Run(() => SetAsync(key, value, options)).GetAwaiter().GetResult();

    public void Refresh(string key) => Task.Run(() => RefreshAsync(key)).GetAwaiter().GetResult();

    public void Remove(string key) => Task.Run(() => RemoveAsync(key)).GetAwaiter().GetResult();

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await ReadAsync(key, isRefresh: false, token).ConfigureAwait(false))?.Data.ToArray();

    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(key, isRefresh: true, token);

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        return WriteAsync(settings.Prefix + key, CachedValue.New(value, options, settings.DefaultSlidingExpiration, Now), [], token);
    }

    public Task RemoveAsync(string key, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        return client.DeleteAsync(settings.Prefix + key, null, token);
    }

    private async Task<CachedValue?> ReadAsync(string name, bool isRefresh, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(name, "key");
        string key = settings.Prefix + name;
        if (await client.GetAsync(key, null, token).ConfigureAwait(false) is not { } item
            || CachedValue.Read(item.Value.Memory) is not { } value
            || value.Expires <= Now)
        {
            return null;
        }

        try
        {
            return value.Sliding is not { } window || await RestartWindowAsync(key, item, value, window, token).ConfigureAwait(false) ? value : null;
        }
        catch (VecheException exception) when (!isRefresh || exception is VecheRefusedException { Code: StatusCode.ResourceExhausted })
        {
            LogNotRenewed(exception.Message);
            return value;
        }
    }

    /// <summary>False when the window has ended.</summary>
    private async Task<bool> RestartWindowAsync(string key, Item item, CachedValue value, TimeSpan window, CancellationToken token)
    {
        if (value.SlidesByLease)
        {
            return _manualClock?.TryRestart(key, item.ModRevision, window, Now) != false
                && (_sliding is null || item.Lease == 0 || await _sliding.RenewAsync(item.Lease, token).ConfigureAwait(false));
        }

        // An entry of an earlier version moves to its own lease, once. A client without lease calls has to write it again and again, so it does so rarely.
        if (_sliding is not null || value.SlidingUntil(Now, window).Expires - value.Expires > window / 8)
        {
            await WriteAsync(key, value, [Condition.ModifiedAt(item.Key, item.ModRevision)], token).ConfigureAwait(false);
        }

        return true;
    }

    private async Task WriteAsync(string key, CachedValue value, Condition[] conditions, CancellationToken token)
    {
        if (value.Sliding is not { } window || window >= CachedValue.Forever)
        {
            await _expiry.PutAsync(key, value.UntilAbsolute() with { Sliding = null }, conditions, token).ConfigureAwait(false);
        }
        else if (_sliding is null)
        {
            await _expiry.PutAsync(key, value.SlidingUntil(Now, window), conditions, token).ConfigureAwait(false);
        }
        else
        {
            long lease = await _sliding.PrepareAsync(key, window, token).ConfigureAwait(false);
            Transaction put = new Transaction().When(conditions).Then(Operation.Put(key, value.UntilAbsolute().Write()).WithLease(lease));
            if (await client.CommitAsync(put, null, token).ConfigureAwait(false) is { Succeeded: true } written)
            {
                _manualClock?.TryRestart(key, written.Info.Revision, window, Now);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "A cache entry was read, but its sliding expiration could not be renewed: {reason}")]
    private partial void LogNotRenewed(string reason);
}
