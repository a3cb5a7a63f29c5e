using Veche.Api.Members;
using Veche.Raft;
using Veche.Server.Standby;
using Veche.Server.Standby.Etcd;

namespace Veche.Remote;

/// <summary>How many members are healthy, and how many more may fail.</summary>
/// <param name="HasQuorum">Enough are.</param>
/// <param name="Text">In words.</param>
internal sealed record ClusterSummary(bool HasQuorum, string Text)
{
    public static ClusterSummary Of(IReadOnlyList<EndpointStatus> statuses)
    {
        if ((TwoHistories(statuses) ?? WhyUnknown(statuses)) is { } cause)
        {
            return new ClusterSummary(false, cause);
        }

        // Learners do not vote: a quorum neither needs them nor is one with them.
        EndpointStatus[] members = EndpointStatus.MembersOf(statuses);
        EndpointStatus[] voters = [.. members.Where(static status => !status.IsLearner)];
        (int commit, int elect) = QuorumsOf(voters.Length, statuses);
        int healthy = voters.Count(static status => status.IsHealthy);
        bool seesQuorum = voters.Count(static status => status.TakesPart) >= commit;
        EndpointStatus[] electable = [.. voters.Where(status => status.IsHealthy && IsElectable(status, members))];
        int mayFail = FaultTolerance.Of(healthy, electable.Length, commit, elect);
        (bool hasQuorum, string verdict) =
            !seesQuorum && voters.Any(static status => status is { IsConfirmed: true, IsHealthy: true })
                ? (true, "a quorum confirms reads, but too few members answer from here to know how many more may fail")
            : !seesQuorum && SlowLeader(voters, commit) is { } leader
                ? (false, $"a quorum names {leader.Name} as leader, but reads time out: the cluster is slow, or has only just lost its quorum")
            : !seesQuorum ? (false, "no quorum, writes and linearizable reads stop")
            : healthy < commit || voters.Any(static status => status is { IsLeader: true, More.Condition.Length: > 0 }) ? (false, WhatIsWrong(voters))
            : healthy < elect ? (true, "writes continue only while this leader lives: no other member can be elected")
            : healthy == Math.Max(commit, elect) ? (true, "not one more may fail")
            : MovedMembers.MissingLink(voters) is { } missing ? (true, $"it is unknown whether one more may fail, because {missing}")
            : mayFail <= 0 ? (true, "the leader must not fail: the other members have priority 0, or lack writes of which a witness knows")
            : (true, $"{mayFail} more may fail");
        string quorums = elect == commit ? $"quorum {commit}" : $"quorum {commit}, {elect} to elect a leader";
        bool isOutOfService = EndpointStatus.StandbyOf(members).WhyUnhealthy() is not null;
        string count = $"{members.Count(static status => status.IsHealthy)} of {members.Length}";
        if (healthy < voters.Length && members.SelectMany(static status => status.More?.RefusedForks ?? []).Any())
        {
            verdict += ". A member may have another history: see `veche doctor`";
        }

        return new ClusterSummary(hasQuorum, $"{count} {(isOutOfService ? "members work" : "healthy")}, {quorums}: {verdict}");
    }

    /// <summary>How many of so many voters commit a write, and how many elect a leader.</summary>
    public static (int Commit, int Election) QuorumsOf(int voters, IEnumerable<EndpointStatus> statuses) =>
        statuses.Select(static status => status.More?.Quorums).FirstOrDefault(quorums => quorums?.Voters == voters) is { } sizes
            ? (sizes.Commit, sizes.Election)
            : ((voters / 2) + 1, (voters / 2) + 1);

    /// <summary>Certificates that still work and need attention, a line each.</summary>
    public static IEnumerable<string> CertificateWarningsOf(IReadOnlyList<EndpointStatus> statuses) =>
        from member in EndpointStatus.MembersOf(statuses)
        from certificate in member.More?.Certificates ?? []
        where certificate.State is CertificateState.ExpiresSoon or CertificateState.ReloadFailed
        select $"{member.Name}: {certificate.Problem}";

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

        bool hasRefusals = members.Any(static status => status.More?.FeatureLevel < Replica.Replica.OldestFeatureLevel);
        return versions.Length < 2 ? null
            : string.Join(", ", versions.Select(static version => $"{string.Join(" and ", version.Select(static status => status.Name))} on {version.Key}"))
                + (hasRefusals
                    ? $": members refuse a build below feature level {Replica.Replica.OldestFeatureLevel}. Stop all members, upgrade them, and start them"
                    : ": the cluster speaks the lowest version until the last member is updated");
    }

    /// <summary>A leader without a quorum steps down within two election timeouts, and reads are then refused.</summary>
    private static EndpointStatus? SlowLeader(EndpointStatus[] voters, int quorum)
    {
        EndpointStatus[] following = [.. voters.Where(static status => status.TakesPart || status.ConfirmationTimedOut)];
        return Array.Find(following, leader => leader.IsLeader && following.Count(status => status.Response!.Leader == leader.MemberId) >= quorum);
    }

    private static bool IsElectable(EndpointStatus voter, EndpointStatus[] members) => !members
        .SelectMany(static status => status.More?.Members ?? [])
        .Any(view => view.Id == voter.MemberId && (view.IsWitness || view.Priority == 0 || view.IsBehindWitnesses));

    private static Version NumberOf(string version) => Version.TryParse(version.Split('-')[0], out Version? number) ? number : new Version();

    private static string ReleaseOf(DescribeReply member) => $"{$"Veche {member.VecheVersion}".TrimEnd()} (feature level {member.FeatureLevel})";

    private static string? TwoHistories(IReadOnlyList<EndpointStatus> statuses)
    {
        bool isReported = EndpointStatus.AutopilotOf(statuses) is { SeesOtherHistory: true } && EndpointStatus.AreOfSeveralClusters(statuses);
        if (EndpointStatus.HaveTwins(statuses) || !(isReported || EndpointStatus.AreForked(statuses)))
        {
            return null;
        }

        IEnumerable<string> sides = statuses.Where(static status => status.More is { History.Length: > 0 })
            .Select(static status => $"  {status.Endpoint} has {SafeText.Escape(status.More!.History)}");
        DescribeReply[] members = [.. statuses.Select(static status => status.More).OfType<DescribeReply>()];
        long? fork = members.SelectMany(_ => members, Server.Membership.MemberHistory.ForkRevision).Min();
        sides = fork is null ? sides : sides.Append($"  They fork after revision {fork}.");
        return string.Join('\n', sides.Prepend("these members have two histories, and each may have writes that the other lacks:")
            .Append("To keep either, stop each member of the other and keep its directory, or with autopilot run `veche autopilot leave --data-dir DIR` there. "
                + "See docs/runbooks.md#two-histories"));
    }

    private static string? WhyUnknown(IReadOnlyList<EndpointStatus> statuses) =>
        EndpointStatus.HaveTwins(statuses)
            ? "several processes answer under one member id, and do not share their data. Stop all but one: was a backup restored at each?"
        : EndpointStatus.AreOfSeveralClusters(statuses) ? "these endpoints are of different clusters: ask for one at a time"
        : statuses.All(static status => status.Response is null) ? "unknown: no endpoint gave its status. The column health says why"
        : statuses.Any(static status => status.MembersAreUnknown) ? "unknown: no endpoint lists the members. Add a voter to --endpoints"
        : statuses.All(static status => status.Response is null || status.IsLearner) && statuses.Any(static status => status.TakesPart)
            ? "unknown: no voter answers from here, and a learner still names a leader"
        : null;

    /// <summary>Members that have a leader say themselves why they are not healthy.</summary>
    private static string WhatIsWrong(EndpointStatus[] members)
    {
        bool Reports(string text) => members.Any(status => status.Response?.Errors.Any(error => error.Contains(text, StringComparison.Ordinal)) == true);
        return members.Any(static status => status.Response?.Errors.Any(FenceAlarm.IsFence) == true) ? FenceAlarm.Warning
            : Reports("NOSPACE") ? "the quota is used up, and only reads and deletes work"
            : members.Any(static status => status is { TakesPart: true, More.Condition.Length: > 0 })
                ? "there is a leader, but writes make no progress: the column health says why"
            : Reports("disk is full") ? "disks are full, and writes are refused there"
            : Reports("alarm:") ? "an alarm is active: `veche alarm list`"
            : members.Any(static status => status.InvalidCertificate is not null)
                ? "certificates are not valid: open connections still work, but new ones fail. Replace them before a member restarts"
            : "there is a leader, but too few members are healthy: the column health says why";
    }
}
