using Veche.Remote;

namespace Veche.Drills;

internal enum TargetKind
{
    Voter,
    Learner,
    Witness,

    /// <summary>An endpoint that no member advertises, such as a proxy or a load balancer. Its answers are judged like a member's.</summary>
    Route,
}

/// <summary>A member as the drill found it, or another endpoint that the operator gave. The problem is why it was unhealthy then.</summary>
internal sealed record Target(int Number, string Name, string Endpoint, TargetKind Kind, ulong? Id = null, string? Version = null, string? Problem = null)
{
    public bool HasEndpoint => Endpoint != "-";

    public bool ServesClients => HasEndpoint && Kind is TargetKind.Voter or TargetKind.Route;

    /// <summary>Asks each member at a URL that it advertises where one works: another address may lead to a different member each time.</summary>
    /// <exception cref="CommandFailedException">The endpoints are of several clusters, or the user is refused.</exception>
    public static async Task<(EndpointStatus[] Members, Target[] Targets, ClusterSummary Summary)> FindAsync(
        ConnectionSettings settings, CancellationToken cancellationToken)
    {
        using var probe = new StatusProbe(settings) { FallsBackToMetrics = true };
        IReadOnlyList<EndpointStatus> given = await probe.AskClusterAsync(settings.Timeout, cancellationToken).ConfigureAwait(false);
        EndpointStatus[] found = await Task.WhenAll(given.Select(status => probe.PreferAdvertisedAsync(status, settings.Timeout, cancellationToken)))
            .ConfigureAwait(false);
        if (EndpointStatus.AreOfSeveralClusters([.. given, .. found]))
        {
            throw Refusals.Refusal(ClusterSummary.Of([.. given, .. found]).Text);
        }

        EndpointStatus[] members = [.. EndpointStatus.MembersOf(found).OrderBy(static member => member.Name, StringComparer.Ordinal)];
        IEnumerable<string> routes = given
            .Where(status => status is { Response.IsLearner: false } && KindOf(status, members) == TargetKind.Voter)
            .Select(static status => status.Endpoint).Except(members.Select(static member => member.Endpoint));
        Target[] targets =
        [
            .. members.Select((member, number) => new Target(
                number, FaultCommand.NameOf(member), member.Endpoint, KindOf(member, members), member.MemberId,
                member.More is { VecheVersion.Length: > 0 } veche ? veche.VecheVersion : member.Response?.Version, member.Problem)),
            .. routes.Select((endpoint, i) => new Target(members.Length + i, new Uri(endpoint).Authority, endpoint, TargetKind.Route)),
        ];
        return (members, targets, ClusterSummary.Of(found));
    }

    private static TargetKind KindOf(EndpointStatus member, EndpointStatus[] members) =>
        DrillPlan.ViewOf(member, members) is { IsWitness: true } ? TargetKind.Witness : member.IsLearner ? TargetKind.Learner : TargetKind.Voter;
}
