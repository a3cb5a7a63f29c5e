using Veche.Api.Members;
using Veche.Remote;

namespace Veche.Cli.Doctor;

/// <summary>A member, and what it says of itself.</summary>
/// <param name="Status">As <c>veche status</c> has it.</param>
/// <param name="Metrics">Its metrics; null when it does not show them.</param>
/// <param name="ClockAhead">How far its clock is ahead of the one here; null when it did not say.</param>
internal sealed record MemberExam(EndpointStatus Status, Metrics? Metrics, TimeSpan? ClockAhead)
{
    public string Name => Status.Name;

    /// <summary>Its client and peer URLs, as far as they are known.</summary>
    public IEnumerable<string> Urls => Status.Member is { } known ? known.ClientURLs.Concat(known.PeerURLs) : [Status.Endpoint];

    /// <summary>False for etcd, for earlier versions, and for a member that does not answer.</summary>
    public bool ReportsListeners => Status.More is { ClientListeners.Count: > 0 };

    /// <summary>Those that it listens on, and those that it advertises: a proxy may lead from the one to the other.</summary>
    public IEnumerable<string> ClientUrls => [.. Status.More?.ClientListeners ?? [], .. Status.Member?.ClientURLs ?? [Status.Endpoint]];

    /// <inheritdoc cref="ClientUrls"/>
    public IEnumerable<string> PeerUrls => [.. Status.More?.PeerListeners ?? [], .. Status.Member?.PeerURLs ?? []];
}

/// <summary>A cluster, as it shows itself from outside.</summary>
/// <param name="Members">All that are known.</param>
/// <param name="HasUsers">Whether authentication is on; null when nobody said.</param>
/// <param name="Alarms">What they have raised; null when nobody said.</param>
internal sealed record Patient(IReadOnlyList<MemberExam> Members, bool? HasUsers, IReadOnlyList<string>? Alarms)
{
    public IReadOnlyList<MemberExam> Answering { get; } = [.. Members.Where(static member => member.Status.Response is not null)];

    /// <summary>Endpoints that were given, and at which no member is.</summary>
    public IReadOnlyList<string> StrayEndpoints { get; init; } = [];

    /// <summary>The client certificate that the command was given; null for none.</summary>
    public CertificateView? OwnCertificate { get; init; }

    public bool MembersAreUnknown => Members.Any(static member => member.Status.MembersAreUnknown);

    /// <summary>The highest value of a metric among the members; null when none has it.</summary>
    public double? Max(string metric) => Answering.Max(member => member.Metrics?.Sum(metric));

    /// <summary>Turns fine into unknown, with the cause, when some members could not be examined.</summary>
    public Finding UnlessUnseen(Finding finding, Func<MemberExam, bool> isUnseen)
    {
        string[] unseen = [.. Members.Where(isUnseen).Select(static member => $"{member.Name} ({member.Status.Error ?? "it does not serve /metrics here"})")];
        return finding.Verdict != Verdict.Fine || unseen.Length == 0
            ? finding
            : finding with { Verdict = Verdict.Unknown, Why = $"not seen at {string.Join(", ", unseen)}; at the others: {finding.Why}" };
    }
}
