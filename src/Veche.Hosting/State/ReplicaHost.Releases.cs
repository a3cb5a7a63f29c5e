namespace Veche.Hosting;

/// <summary>An operator's calls around a deployment.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>Activates this member's code for the cluster, despite <see cref="ReplicaHostOptions.HoldsActivation"/>. Older builds cannot return then.</summary>
    /// <exception cref="RefusedException">A member lacks some of it or does not answer, or there is no leader. Nothing was activated.</exception>
    /// <exception cref="OutcomeUnknownException">Call again.</exception>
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
