using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding;

/// <summary>What the health of a replica is judged by, whatever it replicates.</summary>
internal interface IReplicaHealth
{
    /// <summary>Why the member has stopped itself; null while it works.</summary>
    Exception? Failure { get; }

    /// <summary>Null before the application is started.</summary>
    MemberStatus? Status { get; }

    /// <summary>Null before the application is started.</summary>
    AgreementStatus? Agreement { get; }

    StuckEntry? Stuck { get; }

    /// <summary>Null unless the state machine is typed.</summary>
    (int Code, int Active, bool AwaitsActivation)? Versions { get; }

    /// <summary>What a migration of this code has thrown in this process; null when none has.</summary>
    Exception? MigrationFailure => null;

    /// <summary>What keeps some calls from succeeding while the member works; null when nothing does.</summary>
    string? Degradation => null;

    /// <summary>Why the state machine refuses all calls while the member works; null when it does not.</summary>
    string? Refusal => null;

    /// <summary>Null without one.</summary>
    EmbeddedArchive? Archive => null;

    /// <summary>Null when it is off.</summary>
    AutopilotStatus? Autopilot { get; }

    /// <summary>Since its start, the member has at least once held everything that was committed.</summary>
    bool HasCaughtUp { get; }
}
