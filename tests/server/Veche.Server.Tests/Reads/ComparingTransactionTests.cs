using Veche.Api;
using Veche.Client;
using Veche.Server.Semantics;
using Veche.Server.Tests.Auth;

namespace Veche.Server.Tests.Reads;

/// <summary>Which transactions a member answers from its own state, without a majority.</summary>
public sealed class ComparingTransactionTests
{
    [Theory]
    [InlineData("", "", null, false, true)]
    [InlineData("", "", null, true, false)]
    [InlineData("", "", "linearizable", false, false)]
    [InlineData("", "linearizable", null, false, false)]
    [InlineData("a=linearizable", "", null, false, false)]
    [InlineData("a=stale", "", null, false, true)]
    public async Task One_that_only_compares_is_serializable_unless_it_is_nested_or_a_concern_is_named(
        string rules, string otherwise, string? asked, bool hasNested, bool isLocal)
    {
        using var member = new LaggingMember(options => options with { ReadRules = ReadRules.Parse(rules, otherwise) });
        member.AcknowledgeCommand(new Api.Commands.Command { Put = new PutRequest { Key = B("a") } });
        member.LeaderlessSinceNs = member.Context.Clock.NowNs;
        var request = new TxnRequest { Compare = { new Compare { Key = B("a"), Version = 1 } } };
        if (hasNested)
        {
            var range = new RequestOp { RequestRange = new() { Key = B("a"), Serializable = true } };
            request.Success.Add(new RequestOp { RequestTxn = new() { Success = { range } } });
        }

        TxnResponse response = await member.CallAsync<TxnRequest, TxnResponse>(
            "/etcdserverpb.KV/Txn", request, member.Keys.Txn, asked is null ? [] : [new(MetadataNames.ReadConcern, asked)]);
        Assert.Equal(isLocal ? (0, false) : (1, true), (member.Barriers, response.Succeeded));
    }

    [Fact]
    public async Task Without_a_majority_etcds_clients_get_an_answer_and_the_dotnet_client_gets_no_stale_one()
    {
        await using TestCluster cluster = await Clusters.StartAsync(members: 2);
        Transaction missing = new Transaction().When(Condition.Missing("a"));
        await cluster.Client.PutAsync("a", "1");
        TransactionResult result = await cluster.Client.CommitAsync(missing);
        Assert.Equal((false, 0), (result.Succeeded, result.Reads.Count));

        TestMember left = cluster.Members[0];
        await cluster.Members[1].KillAsync();
        var request = new TxnRequest { Compare = { new Compare { Key = B("other"), Version = 0 } } };
        Assert.True((await new KV.KVClient(left.Connect()).TxnAsync(request)).Succeeded);
        await using var client = new VecheClient(Clusters.ClientOptions(left.Endpoint) with { RetryBudget = 0 });
        await Assert.ThrowsAsync<VecheUnavailableException>(() => left.TimeOutAsync(client.CommitAsync(missing)));
    }
}
