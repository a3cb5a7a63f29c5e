using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Server.Standby;
using Veche.Server.Standby.Etcd;

namespace Veche.Server.Tests.Standby.Etcd;

/// <summary>What an etcd source concludes from etcd's answers. eng/conformance/migration runs it against etcd itself.</summary>
public sealed class EtcdDecisionTests
{
    private const ulong StandbyId = 0xFEDC_BA98_7654_3210;

    [Theory]
    [InlineData(0, 0, 1, 1)]
    [InlineData(0, 0, 1000, 1)]
    [InlineData(700, 700, 1000, 1)]
    [InlineData(0, 2, 1000, 12)]
    [InlineData(0, 1000, 1000, 12)]
    [InlineData(700, 701, 1000, 12)]
    [InlineData(5000, 300, 1000, 13)]
    public async Task TheCompactRevisionIsFoundByReads(long known, long compacted, long revision, int maxReads)
    {
        int reads = 0;
        EtcdPosition position = await EtcdPosition.ReadAsync(
            at =>
            {
                reads++;
                return at > revision || (at != 0 && at < compacted)
                    ? throw new SourceException("refused", new RpcException(new Status(
                        StatusCode.OutOfRange, $"etcdserver: mvcc: required revision {(at > revision ? "is a future revision" : "has been compacted")}")))
                    : Task.FromResult(new ResponseHeader { ClusterId = 7, Revision = revision });
            },
            known);
        Assert.Equal(new EtcdPosition(7, revision, compacted), position);
        Assert.InRange(reads, 1, maxReads);
    }

    [Fact]
    public void AnInventoryIsIncompleteWhileAKeyHasALeaseThatItLacks()
    {
        static RevisionChange Change(string key, long lease, Event.Types.EventType type = Event.Types.EventType.Put) =>
            new() { Events = { new Event { Type = type, Kv = new KeyValue { Key = ByteString.CopyFromUtf8(key), Lease = lease } } } };
        SourceLease[] leases = [new() { Id = 1 }];

        Assert.False(EtcdLeases.AreComplete(leases, [Change("a", 1), Change("b", 2)]));
        Assert.True(EtcdLeases.AreComplete(leases, [Change("a", 2), Change("b", 2), Change("a", 1), Change("b", 0, Event.Types.EventType.Delete)]));
    }

    [Fact]
    public void AFencesAlarmIsRecognisableInDecimal()
    {
        Assert.Equal(7777_00000042_000005UL, FenceAlarm.IdOf(42, 5));
        Assert.True(FenceAlarm.IsFence(FenceAlarm.IdOf(ulong.MaxValue, ulong.MaxValue)));
        Assert.False(FenceAlarm.IsFence(StandbyId) || FenceAlarm.IsFence(0));
    }

    [Fact]
    public void OnlyTheAlarmOfAnOwnAttemptThatHasEndedIsLeftOver()
    {
        var state = new StandbyState { Role = ClusterRole.Standby, Generation = 6, History = { new Epoch() } };
        bool IsLeftOver(ulong standby, ulong attempt) => FenceAlarm.IsLeftOver(FenceAlarm.IdOf(standby, attempt), StandbyId, state);

        Assert.True(IsLeftOver(StandbyId, 4));
        Assert.False(IsLeftOver(StandbyId + 1, 4));
        Assert.False(IsLeftOver(StandbyId, 7));
        state.Takeover = new Takeover { Attempt = 4 };
        Assert.False(IsLeftOver(StandbyId, 4));
        state.Takeover = null;
        state.History.Add(new Epoch());
        Assert.False(IsLeftOver(StandbyId, 4));
    }

    [Fact]
    public void DirectCallsAreThoseWithoutTheMark()
    {
        const string Others = """
            # HELP etcd_server_client_requests_total The total number of client requests per client version.
            etcd_server_client_requests_total{client_api_version="3.5",type="unary"} 1.000002e+06
            etcd_server_client_requests_total{client_api_version="unknown",type="stream"} 3
            etcd_server_client_requests_total_other 9

            """;
        Assert.Null(DirectClients.Count(Others));
        Assert.Equal(1_000_005, DirectClients.Count(Others + $"etcd_server_client_requests_total{{client_api_version=\"{DirectClients.Mark}\"}} 50\n"));
    }

    [Theory]
    [InlineData(0, 0, "no gateway is registered")]
    [InlineData(1, 2, "(2 at a)")]
    public void DirectClientsStopACutoverUnlessTheyAreAllowed(int gateways, long calls, string message)
    {
        List<string> Judge(bool isAllowed) => DirectClients.Judge(gateways, members: 1, [("a", calls, null)], isAllowed);

        Assert.Contains(message, Assert.Throws<SourceException>(() => Judge(isAllowed: false)).Message, StringComparison.Ordinal);
        Assert.Contains(message, Assert.Single(Judge(isAllowed: true)), StringComparison.Ordinal);
    }

    [Fact]
    public void MembersThatWereNotAskedAreAWarning()
    {
        Assert.Empty(DirectClients.Judge(gateways: 1, members: 2, [("a", 0, null), ("b", 0, null)], isAllowed: false));
        Assert.Collection(
            DirectClients.Judge(gateways: 1, members: 3, [("a", 0, null), ("b", null, "it is down")], isAllowed: false),
            static warning => Assert.Equal("it is unknown whether b has direct clients (it is down)", warning),
            static warning => Assert.StartsWith("etcd has 3 members", warning, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("3.3.27", "upgrade etcd")]
    [InlineData("3.4.7", "upgrade etcd")]
    [InlineData("3.8.0-rc.1", "snapshot restore")]
    [InlineData("", "runs etcd")]
    public void AnUnsupportedVersionIsNamed(string version, string message) =>
        Assert.Contains(message, EtcdVersions.Problem("a", version), StringComparison.Ordinal);

    [Theory]
    [InlineData("3.4.8")]
    [InlineData("3.5.30")]
    [InlineData("3.6.5")]
    [InlineData("3.7.1")]
    public void SupportedVersionsPass(string version) => Assert.Null(EtcdVersions.Problem("a", version));
}
