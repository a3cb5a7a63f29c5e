using Veche.Raft;

namespace Veche.Hosting;

/// <summary>An operator's calls around a deployment, and for a stuck entry.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>The entry that this member cannot get past (<see cref="ReplicaHostOptions.IsolatesFailures"/>); null when there is none.</summary>
    public StuckEntry? Stuck => _failures?.Stuck;

    /// <summary>
    /// Makes all members skip the entry at which this one is stuck, also in every replay. A member whose state cannot be rolled back continues after its
    /// restart. A handler that is still running is abandoned, even if the skip is then refused: if it returns, it counts as having thrown.
    /// </summary>
    /// <param name="index">The index of <see cref="Stuck"/>. A second call with the same index changes nothing.</param>
    /// <param name="cancellationToken">Ends the wait. The entry may still be skipped.</param>
    /// <exception cref="InvalidOperationException">No majority is stuck there, or a member has applied the entry. Nothing was skipped.</exception>
    /// <exception cref="OutcomeUnknownException">The call may have taken effect. It is safe to retry.</exception>
    public Task SkipAsync(long index, CancellationToken cancellationToken = default) => _failures?.SkipAsync(index, cancellationToken)
        ?? throw new InvalidOperationException($"Start all members with {nameof(ReplicaHostOptions.IsolatesFailures)} to skip an entry.");

    internal string? KnownAddressOf(MemberId member) => _links.AddressOf(member) switch
    {
        null => null,
        { Host: var host, Port: var port } => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}",
    };

    internal void WakeLoop() => _loop.Wake();

    /// <summary>Activates this member's code for the cluster, despite <see cref="ReplicaHostOptions.HoldsActivation"/>. Older builds cannot return then.</summary>
    /// <exception cref="RefusedException">A member lacks part of the new code or does not answer, or there is no leader. Nothing was activated.</exception>
    /// <exception cref="OutcomeUnknownException">The call may have taken effect. It is safe to retry.</exception>
    /// <exception cref="CommandFailedException">A migration has thrown, and is rolled back. Nothing was activated.</exception>
    /// <exception cref="NotSupportedException">The state machine is not typed, or this member is a witness.</exception>
    public async Task ActivateAsync(CancellationToken cancellationToken = default)
    {
        CodeActivator activator = Activator ?? throw new NotSupportedException("Only a member with a typed state machine has code to activate.");
        cancellationToken.ThrowIfCancellationRequested();
        if (await activator.ActivateAsync(isNeeded: false, isOrdered: true).WaitAsync(cancellationToken).ConfigureAwait(false) is { } obstacle)
        {
            throw new RefusedException(RefusalReason.NotActive, $"nothing was activated: {obstacle}");
        }
    }

    /// <summary>Saves this member's state, so that its next start replays no command that was acknowledged before this call.</summary>
    /// <returns>The index of the last entry in the saved state.</returns>
    /// <exception cref="RefusedException">No leader confirmed that this member is up to date, or it has stopped.</exception>
    /// <exception cref="IOException">The state could not be written.</exception>
    public async Task<long> SnapshotAsync(CancellationToken cancellationToken = default)
    {
        await ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        return await _saver.RequestAsync(cancellationToken).ConfigureAwait(false);
    }
}
