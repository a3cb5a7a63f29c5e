using Grpc.Core;
using Veche.Api;
using Veche.Api.Membership;
using Veche.Server.Membership;
using Veche.Server.Reads;

namespace Veche.Server.Services;

/// <summary>Who the members are, and who they should be.</summary>
internal sealed class ClusterService(MemberContext member, MembershipChanges changes, ReadConfirmation confirmation, MemberDirectory directory)
    : Cluster.ClusterBase
{
    public override async Task<MemberListResponse> MemberList(MemberListRequest request, ServerCallContext context)
    {
        if (request.Linearizable)
        {
            await confirmation.ConfirmAsync(context.CancellationToken).ConfigureAwait(false);
        }

        var response = new MemberListResponse { Header = NewHeader() };
        foreach (Member listed in directory.List())
        {
            // Clients read the first peer URL without a check. Until an addition is applied, only the log has it. A voter that is leaving may have none.
            if (listed.PeerURLs.Count == 0)
            {
                listed.PeerURLs.AddRange(member.Roster.PeerUrlsOf(new Raft.MemberId(listed.ID), initialUrl: null).Take(1));
            }

            if (listed.PeerURLs.Count > 0)
            {
                response.Members.Add(listed);
            }
        }

        return response;
    }

    public override async Task<MemberAddResponse> MemberAdd(MemberAddRequest request, ServerCallContext context)
    {
        List<string> urls = PeerUrls.Normalize(request.PeerURLs);
        var wanted = new Member { IsLearner = request.IsLearner };
        wanted.PeerURLs.AddRange(urls);
        MembershipReply reply = await ChangeAsync(new MembershipRequest { Add = wanted }, context).ConfigureAwait(false);
        var response = new MemberAddResponse { Header = NewHeader(), Member = reply.Members.First(known => known.PeerURLs.SequenceEqual(urls)) };
        response.Members.AddRange(reply.Members);
        return response;
    }

    public override async Task<MemberRemoveResponse> MemberRemove(MemberRemoveRequest request, ServerCallContext context)
    {
        MembershipReply reply = await ChangeAsync(new MembershipRequest { Remove = request.ID }, context).ConfigureAwait(false);
        var response = new MemberRemoveResponse { Header = NewHeader() };
        response.Members.AddRange(reply.Members);
        return response;
    }

    public override async Task<MemberUpdateResponse> MemberUpdate(MemberUpdateRequest request, ServerCallContext context)
    {
        MembershipReply reply = await ChangeAsync(new MembershipRequest { Update = request }, context).ConfigureAwait(false);
        var response = new MemberUpdateResponse { Header = NewHeader() };
        response.Members.AddRange(reply.Members);
        return response;
    }

    public override async Task<MemberPromoteResponse> MemberPromote(MemberPromoteRequest request, ServerCallContext context)
    {
        MembershipReply reply = await ChangeAsync(new MembershipRequest { Promote = request.ID }, context).ConfigureAwait(false);
        var response = new MemberPromoteResponse { Header = NewHeader() };
        response.Members.AddRange(reply.Members);
        return response;
    }

    private async Task<MembershipReply> ChangeAsync(MembershipRequest request, ServerCallContext context)
    {
        MembershipReply reply = await changes.ChangeAsync(request, context.CancellationToken).ConfigureAwait(false);
        if (request.ChangeCase != MembershipRequest.ChangeOneofCase.Remove)
        {
            // Whoever asks this member next finds the change here too. One that was just removed may not be told any more.
            await confirmation.ConfirmChangeAsync(context.CancellationToken).ConfigureAwait(false);
        }

        return reply;
    }

    /// <summary>Answers about members are not about a revision, and say none, as in etcd.</summary>
    private ResponseHeader NewHeader()
    {
        ResponseHeader header = member.NewHeader();
        header.Revision = 0;
        return header;
    }
}
