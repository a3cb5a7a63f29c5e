using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Api.Replication;
using Veche.Hosting;

namespace Veche.Remote;

/// <summary>What one endpoint says of itself, or why it says nothing.</summary>
/// <param name="Endpoint">Its address.</param>
/// <param name="Response">What it said.</param>
/// <param name="Member">What the member list says of it.</param>
/// <param name="Error">Why there is no answer.</param>
/// <param name="Took">How long the answer took.</param>
internal sealed record EndpointStatus(string Endpoint, StatusResponse? Response, Member? Member, string? Error, TimeSpan Took)
{
    /// <summary>What it says beyond etcd's API; null when it is etcd.</summary>
    public DescribeReply? More { get; init; }

    /// <summary>It runs, and has refused the user, or a call without one.</summary>
    public RpcException? AuthFailure { get; init; }

    /// <summary>It has just served a linearizable read, so a quorum follows its leader.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Why it could not serve one although it names a leader. A member that is cut off believes in its leader for an election timeout.</summary>
    public string? ConfirmationError { get; init; }

    /// <summary>That read was not refused, but took too long.</summary>
    public bool ConfirmationTimedOut { get; init; }

    /// <summary>Which of its disk, its state machine and its links it finds slow; null when none.</summary>
    public string? WhatIsSlow => AilmentText.WhatIsSlow(More?.Ailments ?? []);

    /// <summary>No endpoint has given a member list, so there may be members that were not asked.</summary>
    public bool MembersAreUnknown { get; init; }

    /// <summary>The member list is known, and no member of it is at this endpoint.</summary>
    public bool IsStray { get; init; }

    public MemberView? View => More?.Members.FirstOrDefault(member => member.Id == More.Self);

    public string Name => Member is { Name.Length: > 0 } member ? member.Name : Endpoint != "-" || Member is null ? Endpoint : $"{Member.ID:x}";

    /// <summary>Why it is not healthy, or not known to be; null when it is.</summary>
    public string? Problem => Response switch
    {
        null => Error ?? "unreachable",
        _ when More is { Condition.Length: > 0 } => WhatIsSlow is { } slow ? $"{slow}; {More.Condition}" : More.Condition,
        { Errors: [string first, ..] } => first,
        { Leader: 0 } => "no leader",
        _ when WhatIsSlow is { } slow => slow,
        _ when ConfirmationError is not null => $"it serves no linearizable read: {ConfirmationError}",
        _ => InvalidCertificate?.Problem,
    };

    public bool IsHealthy => Problem is null;

    /// <summary>A certificate with which no new connection can be made.</summary>
    public CertificateView? InvalidCertificate =>
        More?.Certificates.FirstOrDefault(static certificate => certificate.State is CertificateState.Expired or CertificateState.NotYetValid);

    /// <summary>It answers and has a leader, so it counts for a quorum, whatever alarm is on.</summary>
    public bool TakesPart => Response is { Leader: not 0 } && ConfirmationError is null;

    public bool IsLeader => Response is { Leader: not 0 } response && response.Leader == response.Header.MemberId;

    public bool IsLearner => Response?.IsLearner ?? Member?.IsLearner ?? false;

    /// <summary>Whose status this is; null when unknown.</summary>
    public ulong? MemberId => Response?.Header.MemberId ?? Member?.ID;

    /// <summary>How far this member is behind, as the newest leader among the statuses says. Null for that leader, and for etcd.</summary>
    public FollowerLag? LagAmong(IEnumerable<EndpointStatus> statuses) => statuses.Where(static status => status.IsLeader)
        .MaxBy(static status => status.Response!.RaftTerm)?.More?.Members.FirstOrDefault(view => view.Id == MemberId)?.Lag;

    /// <summary>One status for each member, by its best answer. Without a member list, every endpoint counts as a member.</summary>
    public static EndpointStatus[] MembersOf(IReadOnlyList<EndpointStatus> statuses) => statuses.All(static status => status.Member is null)
        ? [.. statuses]
        : [.. statuses.Where(static status => status.Member is not null)
            .GroupBy(static status => status.MemberId)
            .Select(static endpoints => endpoints.MaxBy(static status => status.Response is not null)!)];

    /// <summary>The cluster's role and lag, by the member that knows best. Null for a cluster that has neither followed nor been followed.</summary>
    public static StandbyStatus? StandbyOf(IEnumerable<EndpointStatus> statuses) => statuses
        .Where(static status => status.More?.Standby is not null)
        .MaxBy(static status => (status.More!.Standby.State.Generation, status.IsLeader, status.TakesPart))?.More!.Standby;

    /// <summary>What autopilot does, by the member that knows best. Null when it is off.</summary>
    public static AutopilotView? AutopilotOf(IEnumerable<EndpointStatus> statuses) =>
        statuses.Where(static status => status.More?.Autopilot is not null)
            .MaxBy(static status => (status.More!.Autopilot.SeesOtherHistory, status.IsLeader, status.TakesPart))?.More!.Autopilot;

    public static bool AreOfSeveralClusters(IEnumerable<EndpointStatus> statuses) =>
        statuses.Select(static status => status.Response?.Header.ClusterId).OfType<ulong>().Distinct().Count() > 1
        || HaveTwins(statuses) || AreForked(statuses);

    /// <summary>True when members with one cluster id have different histories.</summary>
    public static bool AreForked(IEnumerable<EndpointStatus> statuses) => statuses
        .Where(static status => status.More is not null)
        .GroupBy(static status => status.Response?.Header.ClusterId, static status => status.More!)
        .Any(static members => members.Any(one => members.Any(other => Server.Membership.MemberHistory.AreForked(one, other))));

    /// <summary>True when several processes answer under one id, as after one backup was restored at each.</summary>
    public static bool HaveTwins(IEnumerable<EndpointStatus> statuses) => statuses
        .Where(static status => status.More is { Instance: not 0 })
        .GroupBy(static status => (status.Response?.Header.ClusterId, status.More!.Self), static status => status.More!.Instance)
        .Any(static instances => instances.Distinct().Count() > 1);
}
