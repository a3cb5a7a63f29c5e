using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// How far the state machine is, and which state is to take its place. One batch is applied at a time and one state saved at a time. While another state takes
/// the place of this one, nothing more is applied to it, and none of it is saved.
/// </summary>
internal sealed class StateProgress(LogPosition applied)
{
    /// <summary>What <see cref="IsApplying"/> waits for when the entries have to be read back first; null otherwise.</summary>
    private LogRead? _reading;

    /// <summary>A state is being installed, or several, one after the other.</summary>
    private bool _isInstalling;

    /// <summary>The last state that is being installed, or was.</summary>
    private LogPosition _lastInstall;

    /// <summary>To be installed when a write of the log is durable.</summary>
    private (SnapshotPoint Point, long WriteId)? _awaitsLog;

    /// <summary>What is being saved is not the state any more.</summary>
    private bool _isSaveVoid;

    /// <summary>Position of the last entry applied.</summary>
    public LogPosition Applied { get; private set; } = applied;

    /// <summary>Whether the state may be shown.</summary>
    public StateTrust Trust { get; private set; }

    /// <summary>A batch is being applied, or read back from the log for that.</summary>
    public bool IsApplying { get; private set; }

    public bool IsSaving { get; private set; }

    /// <summary>A state that was asked for and has come, and is not installed yet.</summary>
    public SnapshotPoint? Received { get; private set; }

    /// <summary>Another state is being installed, or will be as soon as the log is durably reset to it.</summary>
    public bool IsInstalling => _isInstalling || _awaitsLog is not null;

    /// <summary>This state is to go: another one is being installed or is still to come.</summary>
    public bool IsBeingReplaced => IsInstalling || Trust == StateTrust.Reseeding;

    /// <summary>Another member's state is needed, and none has come yet.</summary>
    public bool NeedsState => Trust == StateTrust.Reseeding && !IsInstalling && Received is null;

    /// <summary>Whether a snapshot at this position may still be read. Each install removes those before it.</summary>
    public bool MayInstall(LogPosition position) =>
        position.Index <= _awaitsLog?.Point.Position.Index || (_isInstalling && position.Index <= _lastInstall.Index) || position == Received?.Position;

    /// <summary>A batch goes to the state machine.</summary>
    /// <param name="reading">What has to be read back from the log first; null when nothing has.</param>
    public void BeginApplying(LogRead? reading = null)
    {
        if (IsApplying || IsBeingReplaced)
        {
            throw new InvariantBrokenException("A batch was to be applied beside another one, or to a state that is being replaced.");
        }

        IsApplying = true;
        _reading = reading;
    }

    /// <summary>Entries were read back. False when they are not wanted any more: another state was installed meanwhile.</summary>
    public bool EndReading(LogRead reading)
    {
        if (!ReferenceEquals(reading, _reading))
        {
            // What is being applied now are entries after the other state.
            return false;
        }

        _reading = null;

        // A snapshot will take the place of these entries.
        IsApplying = !IsBeingReplaced;
        return IsApplying;
    }

    /// <summary>The batch is applied.</summary>
    public void EndApplying(LogPosition through)
    {
        if (through.Index <= Applied.Index)
        {
            throw new InvariantBrokenException($"Applied {through} after {Applied}.");
        }

        IsApplying = false;
        Applied = through;
    }

    /// <summary>A snapshot has replaced the log. It is installed when that is durable.</summary>
    public void InstallAfter(long writeId, SnapshotPoint point) => _awaitsLog = (point, writeId);

    /// <summary>A write of the log is durable. Returns the state that is to be installed now; null when there is none.</summary>
    public SnapshotPoint? Persisted(long writeId)
    {
        if (_awaitsLog is not { } awaited || awaited.WriteId > writeId)
        {
            return null;
        }

        _awaitsLog = null;
        return BeginInstall(awaited.Point);
    }

    /// <summary>A state that was asked for has come. The newest is kept.</summary>
    public void Receive(SnapshotPoint point)
    {
        if (Trust == StateTrust.Reseeding && (Received is null || Received.Position.Index < point.Position.Index))
        {
            Received = point;
        }
    }

    /// <summary>The state that has come is of no use.</summary>
    public void DropReceived() => Received = null;

    /// <summary>A state takes the place of this one.</summary>
    public SnapshotPoint BeginInstall(SnapshotPoint point)
    {
        Received = null;
        _isInstalling = true;
        _lastInstall = point.Position;
        return point;
    }

    /// <summary>
    /// A state is installed. Any that comes whole from another member is new, be it asked for or sent by the leader because the log was too far behind.
    /// </summary>
    public void EndInstall(SnapshotPoint point)
    {
        IsApplying = false;
        _reading = null;
        Applied = point.Position;
        _isSaveVoid = IsSaving;
        Received = null;
        Trust = Trust == StateTrust.Reseeding ? StateTrust.Verifying : Trust;

        // A newer snapshot may have reset the log meanwhile: until it is installed too, the state is before the log's beginning.
        _isInstalling = point.Position != _lastInstall;
    }

    public void BeginSaving()
    {
        if (IsSaving || IsBeingReplaced)
        {
            throw new InvariantBrokenException("A state was to be saved beside another one, or while it is being replaced.");
        }

        IsSaving = true;
    }

    /// <summary>A save has ended. False when it was of a state that has been replaced since: the new one survives up to where it was installed.</summary>
    public bool EndSaving()
    {
        bool counts = !_isSaveVoid;
        IsSaving = false;
        _isSaveVoid = false;
        return counts;
    }

    /// <summary>The state is damaged, or not the one that the others have.</summary>
    /// <param name="isReplaced">It has been replaced already, and only has to be verified.</param>
    public void Distrust(bool isReplaced)
    {
        Trust = isReplaced ? StateTrust.Verifying : StateTrust.Reseeding;
        if (!isReplaced)
        {
            // What is being saved right now is the very state that is wrong.
            _isSaveVoid = IsSaving;
            Received = null;
        }
    }

    /// <summary>The new state is right. False when none was to be verified.</summary>
    public bool TrustAgain()
    {
        if (Trust != StateTrust.Verifying)
        {
            return false;
        }

        Trust = StateTrust.Trusted;
        return true;
    }
}
