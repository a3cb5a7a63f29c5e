using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Veche.Client;

namespace Veche.Extensions;

/// <summary>
/// Gives each sliding entry a lease whose TTL is its window. A read then restarts the window with a keep-alive, which adds nothing to the store's history
/// and works when the quota is exhausted.
/// </summary>
internal sealed class SlidingLeases(IVecheLeases leases)
{
    /// <summary>Null for an implementation of the client that predates <see cref="IVecheClient.Leases"/>.</summary>
    public static SlidingLeases? Of(IVecheClient client)
    {
        try
        {
            return client.Leases is { } leases ? new SlidingLeases(leases) : null;
        }
        catch (NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Returns the entry's lease with its whole TTL. The ID follows from key and TTL, so writing an entry often does not pile up leases.</summary>
    public async Task<long> PrepareAsync(string key, TimeSpan window, CancellationToken cancellationToken)
    {
        long seconds = (long)Math.Ceiling(window.TotalSeconds);
        long id = (BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{seconds}:{key}"))) & long.MaxValue) | 1;
        if (!await RenewAsync(id, cancellationToken).ConfigureAwait(false))
        {
            try
            {
                // If another process is faster, its grant is just as fresh.
                await leases.TryGrantAsync(id, TimeSpan.FromSeconds(seconds), cancellationToken).ConfigureAwait(false);
            }
            catch (VecheOutcomeUnknownException exception)
            {
                throw new VecheUnavailableException($"the entry was not written, because its lease was not granted: {exception.Message}", exception);
            }
        }

        return id;
    }

    /// <summary>False when the lease has expired.</summary>
    public async Task<bool> RenewAsync(long id, CancellationToken cancellationToken) =>
        await leases.KeepAliveOnceAsync(id, cancellationToken).ConfigureAwait(false) is not null;
}
