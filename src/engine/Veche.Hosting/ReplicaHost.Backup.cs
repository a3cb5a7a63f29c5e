using Veche.Replica;

namespace Veche.Hosting;

/// <summary>A backup of the running member.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>
    /// Writes a backup for <see cref="ReplicaBackup.RestoreAsync"/>: the state at one entry, with every command that was acknowledged before this call, and the
    /// results that are kept for retries. Commands go on meanwhile, as during a snapshot. The backup is not encrypted.
    /// </summary>
    /// <param name="destination">Written in order, flushed and left open. After an exception it holds a part, which a restore refuses.</param>
    /// <param name="cancellationToken">Cancels the export.</param>
    /// <returns>The index of that entry.</returns>
    /// <exception cref="RefusedException">No leader confirmed that this member is up to date, or its state is not to be trusted.</exception>
    public async Task<long> ExportAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        await ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        using CapturedState captured = await CaptureTrustedAsync(cancellationToken).ConfigureAwait(false)
            ?? throw new RefusedException(RefusalReason.StateDiffers, "this member is a witness, or its state is being replaced; ask another member");
        await ReplicaBackup.WriteAsync(destination, _options.ClusterId, captured, _storage.Replay?.ActiveTypes() ?? [], cancellationToken)
            .ConfigureAwait(false);
        return captured.Point.Position.Index;
    }

    /// <summary>Null when this member has no state that is worth keeping.</summary>
    internal async Task<CapturedState?> CaptureTrustedAsync(CancellationToken cancellationToken)
    {
        CapturedState captured = await _state.CaptureAsync(forWitness: false, cancellationToken).ConfigureAwait(false);
        if (!_options.IsWitness && Status.Trust == StateTrust.Trusted && Agreement.Differs is null)
        {
            return captured;
        }

        captured.Dispose();
        return null;
    }
}
