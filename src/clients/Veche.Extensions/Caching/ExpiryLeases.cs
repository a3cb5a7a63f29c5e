using System.Collections.Concurrent;
using Grpc.Core;
using Veche.Client;

namespace Veche.Extensions;

/// <summary>
/// Leases that take old values away. Values that end at about the same time share one, so that there are few however many values there are; each value says
/// itself when it ends exactly. A lease is never revoked: what hangs on it is good for other processes too.
/// </summary>
internal sealed class ExpiryLeases(IVecheClient client, TimeProvider time)
{
    private readonly ConcurrentDictionary<long, Lazy<Task<VecheLease>>> _leases = [];

    /// <summary>Writes a value so that it goes away some time after it has ended.</summary>
    public async Task PutAsync(string key, CachedValue value, Condition[] conditions, CancellationToken cancellationToken)
    {
        if (value.Expires - time.GetUtcNow() >= CachedValue.Forever)
        {
            await PutAsync(key, value, null, conditions, cancellationToken).ConfigureAwait(false);
            return;
        }

        bool isNew = false;
        while (true)
        {
            long end = EndOf(value.Expires);
            Lazy<Task<VecheLease>> shared = _leases.GetOrAdd(end, _ => new Lazy<Task<VecheLease>>(() =>
            {
                isNew = true;
                return GrantAsync(end);
            }));
            try
            {
                VecheLease lease = await shared.Value.WaitAsync(cancellationToken).ConfigureAwait(false);
                await PutAsync(key, value, lease, conditions, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (VecheException exception)
            {
                // Granted anew next time. One from before may be unknown to a cluster that was restored; then the write was refused, and nothing was changed.
                _leases.TryRemove(new KeyValuePair<long, Lazy<Task<VecheLease>>>(end, shared));
                if (isNew || exception is not VecheRefusedException { Code: StatusCode.NotFound })
                {
                    throw;
                }
            }
        }
    }

    private Task<TransactionResult> PutAsync(string key, CachedValue value, VecheLease? lease, Condition[] conditions, CancellationToken cancellationToken) =>
        client.CommitAsync(new Transaction().When(conditions).Then(Operation.Put(key, value.Write(), lease)), null, cancellationToken);

    /// <summary>
    /// In seconds since 1970: behind the end of the value, in steps of an eighth to a quarter of its time, so that neighbours come to the same.
    /// </summary>
    private long EndOf(DateTimeOffset expires)
    {
        long left = Math.Max(1, (long)(expires - time.GetUtcNow()).TotalSeconds);
        long step = (long)System.Numerics.BitOperations.RoundUpToPowerOf2((ulong)((left / 8) + 1));
        return ((expires.ToUnixTimeSeconds() / step) + 2) * step;
    }

    private async Task<VecheLease> GrantAsync(long end)
    {
        TimeSpan left = DateTimeOffset.FromUnixTimeSeconds(end) - time.GetUtcNow();
        VecheLease lease = await client.GrantLeaseAsync(TimeSpan.FromSeconds(Math.Max(1, left.TotalSeconds)), keepAlive: false).ConfigureAwait(false);
        lease.Lost.UnsafeRegister(_ => _leases.TryRemove(end, out Lazy<Task<VecheLease>>? _), null);
        return lease;
    }
}
