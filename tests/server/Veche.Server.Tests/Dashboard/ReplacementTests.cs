using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api.Members;

namespace Veche.Server.Tests.Dashboard;

/// <summary>The method that the dashboard replaces a member with.</summary>
public sealed class ReplacementTests
{
    [Fact]
    public async Task A_member_that_is_down_is_removed_first_only_when_the_caller_has_agreed()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: true, users: true);
        using GrpcChannel channel = cluster.Connect(0);
        Metadata root = await cluster.LogInAsync(channel);
        var request = new ReplaceRequest { OldId = cluster[2].MemberId.Value, Name = "m4", PeerUrls = { $"https://127.0.0.1:{TestPorts.Free()}" } };
        async Task<ReplaceReply> StepAsync(Action<ReplaceRequest> change)
        {
            ReplaceRequest changed = request.Clone();
            change(changed);
            return await new Members.MembersClient(channel).ReplaceAsync(changed, root);
        }

        async Task<string> RefusalAsync(Action<ReplaceRequest> change) => (await Assert.ThrowsAsync<RpcException>(() => StepAsync(change))).Status.Detail;

        Assert.Contains("not found", await RefusalAsync(static step => step.OldId = 77), StringComparison.Ordinal);
        Assert.Contains("cannot replace itself", await RefusalAsync(step => step.OldId = cluster[0].MemberId.Value), StringComparison.Ordinal);
        await cluster.BreakAsync(BrokenState.MemberDown);
        await UntilAsync(async () => (await StepAsync(static step => step.DryRun = true)).RemovesOldFirst);
        Assert.Contains("Nothing was changed", await RefusalAsync(static _ => { }), StringComparison.Ordinal);
        Assert.Equal(3, cluster[0].Status.Configuration.Voters.Count);

        Assert.Equal("m3 is removed.", (await StepAsync(static step => step.MayRemoveOldFirst = true)).Message);
        Assert.Equal("m4 is added as a learner.", (await StepAsync(static _ => { })).Message);
        ReplaceReply waiting = await StepAsync(static _ => { });
        Assert.False(waiting.IsDone);
        Assert.Contains($"--peer-trusted-ca-file={cluster.CaFile}", waiting.StartCommand, StringComparison.Ordinal);
        Assert.EndsWith(" --removed", waiting.ResumeCommand, StringComparison.Ordinal);
    }
}
