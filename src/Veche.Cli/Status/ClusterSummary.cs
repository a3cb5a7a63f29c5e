using Veche.Api.Members;

namespace Veche.Cli.Status;

/// <summary>How many members are healthy, and how many more may fail.</summary>
/// <param name="HasQuorum">Enough are.</param>
/// <param name="Text">In words.</param>
internal sealed record ClusterSummary(bool HasQuorum, string Text)
{
    public static ClusterSummary Of(IReadOnlyList<EndpointStatus> statuses)
    {
        if (statuses.Select(static status => status.Response?.Header.ClusterId).Where(static cluster => cluster is not null).Distinct().Count() > 1)
        {
            return new ClusterSummary(false, "these endpoints are of different clusters: ask for one at a time");
        }

        // Two endpoints may lead to one member. Where nobody knows the members, all there is are the endpoints.
        EndpointStatus[] members = [.. statuses.Where(static status => status.Member is not null).DistinctBy(static status => status.MemberId)];
        members = members.Length > 0 ? members : [.. statuses];

        // Learners do not vote: a quorum neither needs them nor is one with them.
        EndpointStatus[] voters = [.. members.Where(static status => !status.IsLearner)];
        if (voters.Length == 0)
        {
            // Nobody else was asked. They know at least whether there is a leader.
            voters = members;
        }

        Quorums? sizes = statuses.Select(static status => status.More?.Quorums).FirstOrDefault(quorums => quorums?.Voters == voters.Length);
        int commit = sizes?.Commit ?? (voters.Length / 2) + 1;
        int elect = sizes?.Election ?? (voters.Length / 2) + 1;
        int healthy = voters.Count(static status => status.IsHealthy);
        string text = $"{members.Count(static status => status.IsHealthy)} of {members.Length} healthy, quorum {commit}{(elect == commit ? string.Empty : $", {elect} to elect a leader")}: "
            + (voters.Count(static status => status.TakesPart) < commit ? "no quorum, writes and linearizable reads stop"
                : healthy < commit ? WhatIsWrong(voters)
                : healthy < elect ? "writes go on only as long as this leader lives: no other member can be elected"
                : healthy == Math.Max(commit, elect) ? "not one more may fail"
                : $"{healthy - Math.Max(commit, elect)} more may fail");
        return new ClusterSummary(healthy >= commit, text);
    }

    /// <summary>Who is behind in an upgrade, oldest first; null when all that say their version have the same.</summary>
    public static string? VersionsOf(IReadOnlyList<EndpointStatus> statuses)
    {
        EndpointStatus[] members = [.. statuses.Where(static status => status.Response is not null).DistinctBy(static status => status.MemberId)];
        IGrouping<string, EndpointStatus>[] versions = [.. members
            .OrderBy(static status => NumberOf(status.Response!.Version))
            .GroupBy(static status => status.Response!.Version)];
        if (versions.Length < 2)
        {
            // Many releases of Veche have the same version of etcd.
            versions = [.. members
                .Where(static status => status.More is not null)
                .OrderBy(static status => (status.More!.FeatureLevel, NumberOf(status.More.VecheVersion)))
                .GroupBy(static status => ReleaseOf(status.More!))];
        }

        return versions.Length < 2 ? null
            : string.Join(", ", versions.Select(static version => $"{string.Join(" and ", version.Select(NameOf))} on {version.Key}"))
                + ": the cluster speaks the lowest version until the last member is updated";
    }

    private static Version NumberOf(string version) => Version.TryParse(version.Split('-')[0], out Version? number) ? number : new Version();

    private static string ReleaseOf(DescribeReply member) =>
        member.FeatureLevel == 0 ? "an earlier Veche (feature level below 2)" : $"Veche {member.VecheVersion} (feature level {member.FeatureLevel})";

    private static string NameOf(EndpointStatus status) => status.Member is { Name.Length: > 0 } member ? member.Name : status.Endpoint;

    /// <summary>Members that take part say themselves why they are not healthy.</summary>
    private static string WhatIsWrong(IEnumerable<EndpointStatus> members) =>
        members.Any(static status => status.Response?.Errors.Any(static error => error.Contains("NOSPACE", StringComparison.Ordinal)) == true)
        ? "the quota is used up, and only reads and deletes go on"
        : members.Any(static status => status.Response?.Errors.Any(static error => error.Contains("disk is full", StringComparison.Ordinal)) == true)
            ? "disks are full, and writes are refused there"
        : members.Any(static status => status.More is { Condition.Length: > 0 }) ? "there is a leader, and writes do not get on: the column health says why"
        : "the members take part, and an alarm is on: `veche alarm list`";
}
