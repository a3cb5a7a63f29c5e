using System.Globalization;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Server.Membership;

/// <summary>What is the matter with the leader, in words for an operator.</summary>
internal static class LeaderCondition
{
    /// <summary>Why nobody leads, or why it does not help that somebody does, as far as this member can tell; null when there is nothing to say.</summary>
    public static string? Of(MemberContext member, MemberStatus status) =>
        Of(status, member.Identity.Self, member.Options.LeaderStallMs is > 0 and int bound ? bound : 4 * member.Options.ElectionTimeoutMs, member.Clock.NowNs);

    /// <summary>A follower that is slow itself cannot judge its leader.</summary>
    public static string? Of(MemberStatus status, MemberId self, int boundMs, long nowNs) =>
        status.Leader.IsNone ? Fork(status) ?? NoLeader(status.Configuration, self)
        : status.Leader != self && status.Ailments.WhatIsSlow() is not null ? null
        : Seconds(status.UncommittedSinceNs, boundMs, nowNs) is { } uncommitted ? Uncommitted(status, self, uncommitted)
        : Seconds(status.UnappliedSinceNs, boundMs, nowNs) is { } unapplied
            ? $"nothing has been applied for {unapplied} s: {status.CommitIndex - status.AppliedIndex} committed entries wait for the state machine"
        : null;

    private static string Uncommitted(MemberStatus status, MemberId self, string seconds) => status.Leader == self
        ? $"member {self} leads, but has committed nothing for {seconds} s: {status.LastIndex - status.CommitIndex} entries wait for the disks of a quorum"
        : $"this member has seen no commit for {seconds} s: its own disk or its link to leader {status.Leader} is slow, or the disks of a quorum are";

    private static string? Fork(MemberStatus status) =>
        status.ForkedLeader.IsNone ? null : $"no leader: member {status.ForkedLeader} leads another history. See docs/runbooks.md#two-histories";

    private static string NoLeader(Configuration configuration, MemberId self) =>
        configuration.IsVoter(self) && configuration.PriorityOf(self) == 0
            ? $"no leader: this member {(configuration.IsWitness(self) ? "is a witness" : "has priority 0")} and waits for one of {string.Join(", ", configuration.Voters.Where(voter => configuration.PriorityOf(voter) > 0))}, which can become leader. If those are permanently lost, start a member that is left{(configuration.IsWitness(self) ? " and holds data" : string.Empty)} with --force-new-cluster"
            : "no leader: too few voters respond, or an election is in progress";

    private static string? Seconds(long? sinceNs, int boundMs, long nowNs) =>
        sinceNs is { } since && nowNs - since > boundMs * 1_000_000L ? ((nowNs - since) / 1e9).ToString("0.0", CultureInfo.InvariantCulture) : null;
}
