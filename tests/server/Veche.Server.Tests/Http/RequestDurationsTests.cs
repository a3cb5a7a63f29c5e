using System.Diagnostics;
using System.Text;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Http;

namespace Veche.Server.Tests.Http;

/// <summary>etcd_server_request_duration_seconds, against server/etcdserver/v3_server.go of etcd 3.7.</summary>
public sealed class RequestDurationsTests : SocketClusterTests
{
    private const string Name = "etcd_server_request_duration_seconds";

    [Fact]
    public async Task Requests_are_counted_by_etcds_types_and_outcomes()
    {
        VecheServer server = await StartAsync("m0", Places(1));
        var keys = new KV.KVClient(ChannelTo("m0"));
        var put = new PutRequest { Key = B("a") };
        var future = new RangeRequest { Key = B("a"), Revision = 99 };
        await keys.PutAsync(put);
        await keys.PutAsync(put, new Metadata { { MetadataNames.WriteConcern, "all" } });
        await Assert.ThrowsAsync<RpcException>(async () => await keys.PutAsync(new PutRequest { Key = B("a"), Lease = 7 }));
        await Assert.ThrowsAsync<RpcException>(async () => await keys.PutAsync(new PutRequest()));
        await keys.RangeAsync(new RangeRequest { Key = B("a") });
        await Assert.ThrowsAsync<RpcException>(async () => await keys.RangeAsync(future));
        await keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestPut = put } } });
        await keys.TxnAsync(new TxnRequest());
        await Assert.ThrowsAsync<RpcException>(async () => await keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestRange = future } } }));
        await keys.DeleteRangeAsync(new DeleteRangeRequest { Key = B("a") });
        await keys.CompactAsync(new CompactionRequest { Revision = 2 });
        await new Api.Auth.AuthClient(ChannelTo("m0")).RoleAddAsync(new AuthRoleAddRequest { Name = "r" });

        using var http = new HttpClient { BaseAddress = new Uri(server.ClientAddresses[0]) };
        string[] expected =
        [
            "{success=\"true\",type=\"AuthRoleAdd\"} 1",
            "{success=\"true\",type=\"Compaction\"} 1",
            "{success=\"true\",type=\"DeleteRange\"} 1",
            "{success=\"true\",type=\"Put\"} 3",
            "{success=\"false\",type=\"Range\"} 1",
            "{success=\"true\",type=\"Range\"} 1",
            "{success=\"false\",type=\"ReadonlyTxn\"} 1",
            "{success=\"true\",type=\"ReadonlyTxn\"} 1",
            "{success=\"true\",type=\"Txn\"} 1",
        ];
        Assert.Equal(expected, Series(await http.GetStringAsync("/metrics"), "_count").Where(static line => !line.EndsWith(" 0", StringComparison.Ordinal)));

        await new Api.Lease.LeaseClient(ChannelTo("m0")).LeaseGrantAsync(new LeaseGrantRequest { TTL = 1 });
        await Member("m0").AdvanceAsync(TimeSpan.FromSeconds(3));
        await UntilAsync(async () => Series(await http.GetStringAsync("/metrics"), "_count").Contains("{success=\"true\",type=\"LeaseRevoke\"} 1"));
    }

    [Fact]
    public void Buckets_double_from_a_millisecond_as_etcds_do()
    {
        var durations = new RequestDurations();
        durations.RangeEnded(succeeded: true, Stopwatch.GetTimestamp() - (9 * Stopwatch.Frequency));
        var text = new StringBuilder();
        durations.AppendTo(text);
        string[] bounds = ["0.001", "0.002", "0.004", "0.008", "0.016", "0.032", "0.064", "0.128", "0.256", "0.512", "1.024", "2.048", "4.096", "8.192"];
        Assert.Equal(
            bounds.Select(static bound => $"le=\"{bound}\"}} 0").Append("le=\"+Inf\"} 1"),
            Series(text.ToString(), "_bucket{success=\"true\",type=\"Range\","));
    }

    [Fact]
    public void Only_the_first_request_of_a_type_allocates()
    {
        var durations = new RequestDurations();
        var put = new Command { Put = new PutRequest() };
        Observe();
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 100; i++)
        {
            Observe();
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());

        void Observe()
        {
            durations.ProposalEnded(put, succeeded: true, Stopwatch.GetTimestamp());
            durations.RangeEnded(succeeded: true, Stopwatch.GetTimestamp());
            durations.ReadOnlyTxnEnded(succeeded: false, Stopwatch.GetTimestamp());
        }
    }

    /// <summary>What follows the metric's name and this suffix, in each line that starts with them.</summary>
    private static IEnumerable<string> Series(string text, string suffix) =>
        text.Split('\n').Where(line => line.StartsWith(Name + suffix, StringComparison.Ordinal)).Select(line => line[(Name + suffix).Length..]);
}
