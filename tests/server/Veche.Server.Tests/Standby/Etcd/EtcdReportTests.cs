using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Server.Standby;
using Veche.Store.Standby;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Standby.Etcd;

/// <summary>A model of etcd writes, compacts and fragments its watch at random, while a standby asks from random revisions.</summary>
public sealed class EtcdReportTests
{
    [Fact]
    public async Task A_report_has_the_next_whole_revisions_with_their_leases_or_says_that_they_are_compacted()
    {
        for (int seed = 0; seed < 30; seed++)
        {
            var random = new Random(seed);
            var etcd = new Model(random);
            using var cluster = new ScriptedCluster(RemoteCluster.Types.Kind.Etcd) { Answer = etcd.Answer };
            await using ISource source = cluster.Sources.Open(cluster.Remote);
            long after = 1;
            for (int step = 0; step < 20; step++)
            {
                etcd.Change();
                after = random.Next(4) == 0 ? random.NextInt64(etcd.Revision + 3) : after;
                var request = new FetchRequest
                {
                    After = after, MaxBytes = random.GetItems([1, 50, 1 << 20], 1)[0], WantsInventory = random.Next(2) == 0, IsFinal = random.Next(2) == 0,
                    AuthRevision = 1, IsAuthEnabled = true,
                };

                SourceReport report = await source.FetchAsync(request, default);

                AssertTrue(report, request, etcd);
                after = report.IsCompacted ? etcd.Revision : after + random.Next(report.Revisions.Count + 1);
            }
        }
    }

    private static void AssertTrue(SourceReport report, FetchRequest request, Model etcd)
    {
        Assert.Equal((ScriptedCluster.Id, etcd.Revision, etcd.Compacted), (report.ClusterId, report.Revision, report.CompactRevision));

        // A watch that was open may still have what etcd has compacted since.
        Assert.False(report.IsCompacted && (request.After == 0 || request.After >= etcd.Compacted));
        if (report.IsCompacted || request.After == 0 || request.After > etcd.Revision)
        {
            Assert.Equal((0, false), (report.Revisions.Count, report.HasInventory));
            return;
        }

        List<RevisionChange> expected = [];
        while (request.After + expected.Count < etcd.Revision && expected.Sum(static change => change.CalculateSize()) < request.MaxBytes)
        {
            expected.Add(etcd.History[request.After + expected.Count + 1]);
        }

        Assert.Equal(expected, report.Revisions);
        Assert.Equal(request.After > Math.Max(1, etcd.Compacted) ? Fingerprint.Of(etcd.History[request.After].Events) : 0, report.Fingerprint);
        Assert.Equal(request.WantsInventory && request.After + expected.Count == etcd.Revision, report.HasInventory);
        IEnumerable<long> named = expected.SelectMany(static change => change.Events).Select(static one => one.Kv.Lease);
        Assert.Equal(
            Model.Leases.Where(id => report.HasInventory || named.Contains(id)).Select(static id => (id, id * 10)),
            report.Leases.Select(static lease => (lease.Id, lease.TtlSeconds)).Order());
        Assert.Equal(report.HasInventory && request.IsFinal ? (etcd.Keys, true) : (0, false), (report.Keys, report.AcceptsAnyKeepAlive));
    }

    private sealed class Model(Random random)
    {
        public static readonly long[] Leases = [1, 2, 3];

        private Messages<WatchResponse> _watch = new();

        public Dictionary<long, RevisionChange> History { get; } = [];

        public long Revision => History.Count + 1;

        public long Compacted { get; private set; }

        public long Keys { get; private set; }

        public void Change()
        {
            for (int revisions = random.Next(3); revisions > 0; revisions--)
            {
                Event Put(int _) => new() { Kv = new() { Key = B($"k{++Keys}"), ModRevision = Revision + 1, Lease = random.Next(4) } };
                History.Add(Revision + 1, new RevisionChange { Events = { Enumerable.Range(0, random.Next(1, 4)).Select(Put) } });
                Send(from: Revision);
            }

            Compacted = Revision > 1 && random.Next(5) == 0 ? random.NextInt64(Math.Max(2, Compacted), Revision + 1) : Compacted;
        }

        public object? Answer(object request)
        {
            var header = new ResponseHeader { ClusterId = ScriptedCluster.Id, Revision = Revision };
            return request switch
            {
                "Watch" => _watch = new(),
                WatchRequest watch => Create(watch.CreateRequest.StartRevision),
                RangeRequest range when range.Revision > 0 && range.Revision < Compacted =>
                    throw new RpcException(new Status(StatusCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted")),
                RangeRequest range => new RangeResponse { Header = header, Count = range.RangeEnd.IsEmpty ? 0 : Keys },
                StatusRequest => new StatusResponse { Header = header, Version = "3.5.16" },
                MemberListRequest => new MemberListResponse { Members = { new Member() } },
                AuthStatusRequest => new AuthStatusResponse { AuthRevision = 1 },
                LeaseLeasesRequest => new LeaseLeasesResponse { Leases = { Leases.Select(static id => new LeaseStatus { ID = id }) } },
                LeaseTimeToLiveRequest lease => new LeaseTimeToLiveResponse { ID = lease.ID, TTL = 1, GrantedTTL = lease.ID * 10 },
                _ => throw new InvalidOperationException($"unexpected {request.GetType().Name}"),
            };
        }

        private Messages<WatchResponse> Create(long start)
        {
            _ = _watch.WriteAsync(new WatchResponse { Created = true });
            Assert.InRange(start, Math.Max(1, Compacted), Revision);
            Send(start);
            return _watch;
        }

        private void Send(long from)
        {
            Event[][] parts = [.. History.Where(pair => pair.Key >= from).SelectMany(static pair => pair.Value.Events).Chunk(random.Next(1, 6))];
            Array.ForEach(parts, part => _ = _watch.WriteAsync(new WatchResponse { Events = { part }, Fragment = part != parts[^1] }));
        }
    }
}
