namespace Veche.Remote;

/// <summary>Members that run at another address than the cluster has stored. They look healthy for as long as they reach the leader.</summary>
internal static class MovedMembers
{
    /// <summary>The flag alone does not tell: it counts only at the first start, and is often dropped afterwards.</summary>
    public static IEnumerable<EndpointStatus> Of(IReadOnlyList<EndpointStatus> members) => members.Where(member =>
        member is { More.AdvertisedPeerUrls: { Count: > 0 } advertised, Member.PeerURLs: { Count: > 0 } stored }
        && !advertised.Intersect(stored).Any()
        && members.Any(other => other.More?.NotAtPeerUrl.Contains(member.More.Self) == true));

    public static string Describe(EndpointStatus moved) =>
        $"{moved.Name} is not reached at its stored peer URL {moved.Member!.PeerURLs[0]}, and advertises {moved.More!.AdvertisedPeerUrls[0]}";

    public static string Advise(EndpointStatus moved) =>
        $"run `veche member update {moved.Member!.ID:x} --peer-urls {string.Join(',', moved.More!.AdvertisedPeerUrls)}` if it has moved. "
        + "Without a leader, see docs/runbooks.md#members-have-new-addresses";

    /// <summary>Two voters that could not elect each other because one has moved; null when there are none.</summary>
    public static string? MissingLink(IReadOnlyList<EndpointStatus> voters) => (
        from moved in Of(voters)
        from other in voters
        where moved.IsHealthy && other.IsHealthy && other.More?.Disconnected.Contains(moved.More!.Self) == true
        select $"{other.Name} does not reach {moved.Name}").FirstOrDefault();
}
