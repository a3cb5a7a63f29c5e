using Veche.Api;
using Stub = Veche.Api.Cluster.ClusterClient;

namespace Veche.Client;

/// <summary>etcd's Cluster service.</summary>
internal sealed class MemberOperations(VecheClient client) : IVecheMembers
{
    public async Task<IReadOnlyList<ClusterMember>> ListAsync(bool linearizable = true, CancellationToken cancellationToken = default)
    {
        var request = new MemberListRequest { Linearizable = linearizable };
        MemberListResponse list = await client.QueryAsync("member list", (member, call) => new Stub(member).MemberListAsync(request, call), cancellationToken)
            .ConfigureAwait(false);
        return [.. list.Members.Select(Of)];
    }

    public Task<ClusterMember> AddAsync(IReadOnlyList<string> peerUrls, CancellationToken cancellationToken = default) =>
        AddAsync(new MemberAddRequest { PeerURLs = { peerUrls } }, cancellationToken);

    public Task<ClusterMember> AddLearnerAsync(IReadOnlyList<string> peerUrls, CancellationToken cancellationToken = default) =>
        AddAsync(new MemberAddRequest { PeerURLs = { peerUrls }, IsLearner = true }, cancellationToken);

    public Task PromoteAsync(ulong id, CancellationToken cancellationToken = default) =>
        client.ChangeAsync("member promote", (member, call) => new Stub(member).MemberPromoteAsync(new() { ID = id }, call), cancellationToken);

    public Task UpdateAsync(ulong id, IReadOnlyList<string> peerUrls, CancellationToken cancellationToken = default)
    {
        var request = new MemberUpdateRequest { ID = id, PeerURLs = { peerUrls } };
        return client.ChangeAsync("member update", (member, call) => new Stub(member).MemberUpdateAsync(request, call), cancellationToken);
    }

    public Task RemoveAsync(ulong id, CancellationToken cancellationToken = default) =>
        client.ChangeAsync("member remove", (member, call) => new Stub(member).MemberRemoveAsync(new() { ID = id }, call), cancellationToken);

    private static ClusterMember Of(Member member) => new(member.ID, member.Name, [.. member.PeerURLs], [.. member.ClientURLs], member.IsLearner);

    private async Task<ClusterMember> AddAsync(MemberAddRequest request, CancellationToken cancellationToken) =>
        Of((await client.ChangeAsync("member add", (member, call) => new Stub(member).MemberAddAsync(request, call), cancellationToken)
            .ConfigureAwait(false)).Member);
}
