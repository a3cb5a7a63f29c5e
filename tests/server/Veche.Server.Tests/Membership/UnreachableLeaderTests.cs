using Grpc.Core;
using Veche.Api.Membership;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Membership;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Membership;

public sealed class UnreachableLeaderTests
{
    [Fact]
    public async Task A_change_that_does_not_reach_a_known_leader_times_out_and_does_not_say_no_leader()
    {
        using var member = new LaggingMember
        {
            Following = new LaggingMember.Leadership(new MemberId(2), 1),
            Others = static (_, _) => throw new RefusedException(RefusalReason.Unreachable, "not connected"),
        };
        var directory = new MemberDirectory(member.Context);
        await using var changes = new MembershipChanges(member.Context, directory);
        Task change = changes.ChangeAsync(new MembershipRequest { Remove = 3 }, default);
        member.Context.Options.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal((StatusCode.Unavailable, "etcdserver: request timed out"), await LaggingMember.RefusedAsync(() => change));
    }
}
