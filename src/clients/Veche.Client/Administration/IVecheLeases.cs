namespace Veche.Client;

/// <summary>Leases by their IDs. <see cref="IVecheClient.GrantLeaseAsync"/> grants one that the client keeps alive.</summary>
public interface IVecheLeases
{
    /// <summary>Grants a lease with an ID of the caller's choice, without keeping it alive. Not retried when no response comes.</summary>
    /// <param name="id">The lease ID; positive.</param>
    /// <param name="timeToLive">At least 1 second; rounded up to whole seconds. The server may grant more.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The granted TTL; null when a lease with this ID exists.</returns>
    Task<TimeSpan?> TryGrantAsync(long id, TimeSpan timeToLive, CancellationToken cancellationToken = default);

    /// <summary>Reads the remaining time of a lease.</summary>
    /// <param name="id">The lease ID.</param>
    /// <param name="wantsKeys">Also list the keys attached to it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Null when the lease does not exist.</returns>
    Task<LeaseInfo?> GetAsync(long id, bool wantsKeys = false, CancellationToken cancellationToken = default);

    /// <summary>Lists the IDs of all leases.</summary>
    Task<IReadOnlyList<long>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Sends one keep-alive.</summary>
    /// <returns>The lease's new TTL; null when the lease does not exist.</returns>
    Task<TimeSpan?> KeepAliveOnceAsync(long id, CancellationToken cancellationToken = default);

    /// <summary>Takes over an existing lease: the client keeps it alive until the result is disposed, which revokes it.</summary>
    /// <exception cref="LeaseLostException">The lease does not exist.</exception>
    Task<VecheLease> KeepAliveAsync(long id, CancellationToken cancellationToken = default);

    /// <summary>Revokes a lease and deletes its keys.</summary>
    /// <returns>False when the lease did not exist, which a retry also finds after an attempt whose response was lost.</returns>
    /// <exception cref="VecheOutcomeUnknownException">Also after such a retry, if the member has write concerns by prefix.</exception>
    Task<bool> RevokeAsync(long id, CancellationToken cancellationToken = default);
}

/// <summary>The state of a lease.</summary>
/// <param name="Id">The lease ID.</param>
/// <param name="Remaining">The time until it expires, in whole seconds.</param>
/// <param name="TimeToLive">The TTL that was granted.</param>
/// <param name="Keys">The attached keys, if they were requested; otherwise empty.</param>
public sealed record LeaseInfo(long Id, TimeSpan Remaining, TimeSpan TimeToLive, IReadOnlyList<Bytes> Keys);
