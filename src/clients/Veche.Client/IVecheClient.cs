namespace Veche.Client;

/// <summary>
/// The operations of <see cref="VecheClient"/>, for code that is tested without a cluster. Results are records, and leases, locks, leaderships and sessions
/// have public constructors. Members that are added later have a default implementation, which throws <see cref="NotSupportedException"/>.
/// </summary>
public interface IVecheClient
{
    /// <inheritdoc cref="VecheClient.LastToken"/>
    string? LastToken { get; }

    /// <inheritdoc cref="VecheClient.Leases"/>
    IVecheLeases Leases => throw NotImplemented(nameof(Leases));

    /// <inheritdoc cref="VecheClient.Members"/>
    IVecheMembers Members => throw NotImplemented(nameof(Members));

    /// <inheritdoc cref="VecheClient.Auth"/>
    IVecheAuth Auth => throw NotImplemented(nameof(Auth));

    /// <inheritdoc cref="VecheClient.Maintenance"/>
    IVecheMaintenance Maintenance => throw NotImplemented(nameof(Maintenance));

    /// <inheritdoc cref="VecheClient.FindLeaderAsync"/>
    Task<string?> FindLeaderAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.GetAsync"/>
    Task<Item?> GetAsync(Bytes key, CallSettings? settings = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.RangeAsync"/>
    Task<RangeResult> RangeAsync(KeyRange range, RangeOptions? options = null, CallSettings? settings = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.PutAsync"/>
    Task<PutResult> PutAsync(
        Bytes key,
        Bytes value,
        VecheLease? lease = null,
        bool wantsPrevious = false,
        CallSettings? settings = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.DeleteAsync"/>
    Task<DeleteResult> DeleteAsync(KeyRange range, CallSettings? settings = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.CommitAsync"/>
    Task<TransactionResult> CommitAsync(Transaction transaction, CallSettings? settings = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.WatchAsync"/>
    IAsyncEnumerable<WatchBatch> WatchAsync(KeyRange range, WatchOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.GrantLeaseAsync"/>
    Task<VecheLease> GrantLeaseAsync(TimeSpan timeToLive, bool keepAlive = true, CallSettings? settings = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.LockAsync"/>
    Task<VecheLock> LockAsync(string name, VecheLease lease, TimeSpan? wait = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.LockSharedAsync"/>
    Task<VecheLock> LockSharedAsync(string name, VecheLease lease, TimeSpan? wait = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented(nameof(LockSharedAsync));

    /// <inheritdoc cref="VecheClient.AcquireSemaphoreAsync"/>
    Task<VecheLock> AcquireSemaphoreAsync(string name, int maxCount, VecheLease lease, TimeSpan? wait = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented(nameof(AcquireSemaphoreAsync));

    /// <inheritdoc cref="VecheClient.CampaignAsync"/>
    Task<VecheLeadership> CampaignAsync(string name, Bytes value, VecheLease lease, TimeSpan? wait = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.GetElectedAsync"/>
    Task<Item?> GetElectedAsync(string name, CallSettings? settings = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.OpenSessionAsync"/>
    Task<ClientSession> OpenSessionAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="VecheClient.AskOutcomeAsync"/>
    Task<WriteOutcome> AskOutcomeAsync(string outcomeToken, bool settle = false, CancellationToken cancellationToken = default);

    private NotSupportedException NotImplemented(string member) => new($"{GetType()} does not implement {nameof(IVecheClient)}.{member}.");
}
