using Veche.Raft;
using Veche.Replica;

namespace Veche.Archive;

/// <summary>A state that is restored from an archive: the server's store, or an application's state machine.</summary>
internal interface IReplayedState
{
    LogPosition Applied { get; }

    /// <summary>The number by which an operator names this state. A state without revisions goes by its last entry.</summary>
    long CurrentRevision => Applied.Index;

    /// <summary>For a store; otherwise 0.</summary>
    long Keys => 0;

    /// <summary>What its images begin with; empty when that is not known.</summary>
    ReadOnlySpan<byte> Magic => default;

    /// <summary>It is half of a standby's copy, and so no state that a cluster has shown.</summary>
    bool IsCopying => false;

    /// <inheritdoc cref="IStateMachine.Restore"/>
    void Restore(Stream image, LogPosition applied);

    /// <inheritdoc cref="IStateMachine.Apply"/>
    void Apply(ApplyBatch batch);

    /// <summary>True for an entry that may make many revisions, skip some, or drop all data.</summary>
    bool IsOfStandby(in Entry entry) => false;

    /// <summary>Applies such an entry, but makes no revision after this one if it can stop there.</summary>
    void ApplyThrough(ApplyBatch batch, long revision) => Apply(batch);
}
