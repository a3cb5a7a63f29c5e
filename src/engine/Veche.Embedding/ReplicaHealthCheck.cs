using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding;

/// <summary>Healthy while this member runs, knows a leader, has caught up once, and may show its state.</summary>
internal sealed class ReplicaHealthCheck(IReplicaHealth replica) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        (HealthStatus status, string? reason) = (AilmentOf(replica), DegradationOf(replica)) switch
        {
            ({ } ailment, _) => (context.Registration.FailureStatus, ailment),
            (_, { } degradation) => (HealthStatus.Degraded, degradation),
            _ => (HealthStatus.Healthy, null),
        };
        return Task.FromResult(new HealthCheckResult(status, reason, replica.Failure, DataOf(replica)));
    }

    /// <summary>Null unless some calls fail at a member that works.</summary>
    public static string? DegradationOf(IReplicaHealth replica) => replica.Degradation is { } cause ? $"The member is degraded: {cause}." : null;

    /// <summary>Null while it works.</summary>
    public static string? AilmentOf(IReplicaHealth replica) => replica switch
    {
        { Failure: { } failure } => $"The member has stopped itself: {failure.Message}",
        { Status: null } => "The member is not started yet.",
        { Refusal: { } refusal } => refusal,
        { Stuck: { } stuck } => $"The member applies no more entries: {stuck}.",
        { Status.Leader.IsNone: true, Autopilot: { } autopilot } => $"No leader is known. Autopilot is {autopilot}.",
        { Status.Configuration.AllMembers.Count: 0 } => "The member is new and has not received the cluster's state yet. Add it with AddMemberAsync.",
        { Agreement.Differs: { } differs } => $"The member serves nothing: {differs}.",
        { Agreement.NoMajority: { } noMajority } => $"No state can be trusted: {noMajority}.",
        { Status: { Leader.IsNone: true, LastIndex: 0 } } =>
            "The member has no data and no leader. A new cluster begins when all of its Members run. To enter an existing one, set Join.",
        { Status.Leader.IsNone: true } => "No leader is known: fewer than a majority of the members reach each other, or an election is under way.",
        { Status.Trust: StateTrust.Reseeding } => "The state is damaged and is being replaced by that of another member.",
        { Status.Ailments: not Ailments.None and var ailments } =>
            ailments.WhatIsSlow() is { } slow ? $"The member is unhealthy: {slow}." : $"{ailments} makes no progress.",
        { HasCaughtUp: false } => "The member has not caught up with the leader since its start.",
        { Agreement.IsPending: true } => "The state has not been compared with the other members' yet.",
        _ => null,
    };

    private static Dictionary<string, object>? DataOf(IReplicaHealth replica) => replica.Status is not { } status ? null : new()
    {
        ["leader"] = status.Leader.Value,
        ["term"] = status.Term,
        ["committed"] = status.CommitIndex,
        ["applied"] = status.AppliedIndex,
        ["agreed"] = replica.Agreement!.AgreedIndex,
    };
}
