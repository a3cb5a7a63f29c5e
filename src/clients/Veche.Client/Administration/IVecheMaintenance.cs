namespace Veche.Client;

/// <summary>
/// Compaction, status, alarms, backups and leadership. A method with an endpoint is about that one member and does not fail over; the endpoint must be one
/// of <see cref="Endpoints"/>. A change is not retried once it may have started, and then throws <see cref="VecheOutcomeUnknownException"/>.
/// </summary>
public interface IVecheMaintenance
{
    /// <summary>The client's endpoints.</summary>
    IReadOnlyList<string> Endpoints { get; }

    /// <summary>Discards the history before a revision, on all members.</summary>
    /// <param name="revision">The oldest revision that stays readable.</param>
    /// <param name="physical">Wait until the answering member has removed the history from its storage.</param>
    /// <param name="timeout">Null for the client's timeout, or for 10 minutes with <paramref name="physical"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="VecheRefusedException">With the code <c>OutOfRange</c>: the revision is compacted already, or is in the future.</exception>
    Task CompactAsync(long revision, bool physical = false, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <summary>Reads a member's status.</summary>
    Task<VecheMemberStatus> GetStatusAsync(string endpoint, CancellationToken cancellationToken = default);

    /// <summary>Returns the space that compaction has freed on a member to its file system. An etcd member serves no requests meanwhile.</summary>
    /// <param name="endpoint">The member.</param>
    /// <param name="timeout">Null for 10 minutes. The member may continue after it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task DefragmentAsync(string endpoint, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <summary>Hashes a member's keys and their history. Members with the same revision and compact revision must have the same hash.</summary>
    /// <param name="endpoint">The member.</param>
    /// <param name="revision">The last revision to include; 0 for the current one.</param>
    /// <param name="timeout">Null for 10 minutes.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<KeyValueHash> HashKeysAsync(string endpoint, long revision = 0, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <summary>Hashes a member's whole database, with leases and users. Healthy members may differ; compare them with <see cref="HashKeysAsync"/>.</summary>
    /// <param name="endpoint">The member.</param>
    /// <param name="timeout">Null for 10 minutes.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<uint> HashDatabaseAsync(string endpoint, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the active alarms.</summary>
    Task<IReadOnlyList<MemberAlarm>> ListAlarmsAsync(CancellationToken cancellationToken = default);

    /// <summary>Raises an alarm. The cluster rejects writes while it is active.</summary>
    Task RaiseAlarmAsync(MemberAlarm alarm, CancellationToken cancellationToken = default);

    /// <summary>Clears an alarm.</summary>
    /// <returns>False when it was not active.</returns>
    Task<bool> DisarmAsync(MemberAlarm alarm, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a snapshot in etcd's format, which <c>veche snapshot restore</c> and etcdutl accept, and verifies its checksum. It has every write that was
    /// acknowledged before the call, so it needs a quorum. It fails over only before the first byte.
    /// After an exception the destination holds no usable snapshot. The caller flushes and closes the destination.
    /// </summary>
    /// <param name="destination">Where to write.</param>
    /// <param name="endpoint">The member; null for any, with the leader first when it is known.</param>
    /// <param name="progress">Receives the number of bytes written so far.</param>
    /// <param name="idleTimeout">How long the member may send nothing; null for 1 minute. The whole transfer has no limit.</param>
    /// <param name="cancellationToken">Cancels the transfer.</param>
    /// <returns>The number of bytes written.</returns>
    /// <exception cref="VecheException">The transfer was interrupted, or the checksum is wrong.</exception>
    Task<long> SaveSnapshotAsync(
        Stream destination,
        string? endpoint = null,
        IProgress<long>? progress = null,
        TimeSpan? idleTimeout = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// As <see cref="SaveSnapshotAsync"/>, but with whatever state one member has, which may lack acknowledged writes. For the survivor of a lost majority,
    /// or a standby.
    /// </summary>
    /// <inheritdoc cref="SaveSnapshotAsync"/>
    Task<long> SaveStaleSnapshotAsync(
        Stream destination,
        string? endpoint = null,
        IProgress<long>? progress = null,
        TimeSpan? idleTimeout = null,
        CancellationToken cancellationToken = default) => throw new NotSupportedException($"{GetType()} does not implement {nameof(SaveStaleSnapshotAsync)}.");

    /// <summary>Transfers leadership to a voting member. The current leader must be one of <see cref="Endpoints"/>.</summary>
    Task MoveLeaderAsync(ulong memberId, CancellationToken cancellationToken = default);

    /// <summary>Checks that the cluster can be downgraded to an etcd version such as <c>3.4</c>, and changes nothing. Needs etcd 3.5 or later.</summary>
    /// <exception cref="VecheRefusedException">The cluster cannot be downgraded to that version.</exception>
    Task ValidateDowngradeAsync(string version, CancellationToken cancellationToken = default);

    /// <summary>Starts a downgrade to an etcd version.</summary>
    Task EnableDowngradeAsync(string version, CancellationToken cancellationToken = default);

    /// <summary>Cancels the downgrade in progress.</summary>
    Task CancelDowngradeAsync(CancellationToken cancellationToken = default);
}
