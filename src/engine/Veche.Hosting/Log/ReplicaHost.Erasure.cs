namespace Veche.Hosting;

/// <summary>For a state machine whose deleted data must leave the log's files too.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>Entries are still applied, and commands that free space are taken, even if <see cref="HasRoom"/> is false.</summary>
    internal bool HasReserve => _space.StateHasRoom && !_space.State.IsFull;

    /// <inheritdoc cref="Log.WriteAheadLog.EndSegment"/>
    internal Task<long> EndLogSegmentAsync(CancellationToken cancellationToken) => _logThread.EndSegmentAsync(cancellationToken);

    /// <summary>Saves the state. The log then drops the entries through an index, as far as they are applied and no snapshot in transit needs them.</summary>
    internal Task SaveAndDropAsync(long throughIndex, CancellationToken cancellationToken) => _saver.RequestAsync(cancellationToken, throughIndex);
}
