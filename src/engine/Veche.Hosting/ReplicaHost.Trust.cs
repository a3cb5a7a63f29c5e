using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Hosting;

/// <summary>A state that is damaged or differs from the others' is replaced by another member's, while the member goes on keeping its log.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>What this member knows from comparing its state with the others' (<see cref="ReplicaHostOptions.StateCheckInterval"/>).</summary>
    public AgreementStatus Agreement => _agreement?.Status ?? new AgreementStatus();

    internal StepContext Context => _status.Current.ContextOf(Id, Clock.NowNs);

    /// <inheritdoc/>
    public void Distrust(string reason, bool isReplaced = false)
    {
        _agreement?.Enter(reason, isReplaced ? RepairCause.Unverified : RepairCause.Distrusted);
        _loop.Post(new ReplicaInput.StateDistrusted(isReplaced));

        // An application takes a read that is refused as Stopping for the member's end.
        var unknown = new OutcomeUnknownException($"the member's state is not to be trusted: {reason}");
        FailEverybody(unknown, ofReads: _agreement is null ? null : new RefusedException(RefusalReason.StateDiffers, unknown.Message));
        if (!isReplaced)
        {
            _observer?.StateDamaged(reason);
        }
    }

    /// <inheritdoc/>
    public void StateVerified() => _loop.Post(new ReplicaInput.StateVerified());

    /// <summary>Serves nothing, also after a restart, until another member's state has replaced this one.</summary>
    internal void Repair(string reason) => _agreement?.Enter(reason, RepairCause.Found);

    internal void SaveSoon() => _loop.Post(new ReplicaInput.SaveWanted());

    /// <summary>Has the leader of a term append an entry that is no command, and for which no caller waits.</summary>
    internal void Append(ReadOnlyMemory<byte> data, long term)
    {
        if (HasRoom)
        {
            long deadlineNs = Clock.NowNs + (_options.RequestTimeoutMs * 1_000_000L);
            _loop.Post(new ReplicaInput.Submit([new Submission(_commands.NextSequence(), deadlineNs, data) { OnlyInTerm = term }]));
        }
    }
}
