using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Server.Semantics;
using Veche.Server.Standby;
using Veche.Server.Tests.Auth;
using Veche.Store.Standby;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Standby;

/// <summary>The cluster's role changes during a client's call, or before this member has heard of it.</summary>
public sealed class RoleRaceTests : IDisposable
{
    private const long Lease = 7;
    private const long NsPerMs = 1_000_000;

    private readonly ScriptedCluster _other = new();

    public RoleRaceTests() => Member.Do(new() { LeaseGrant = new() { ID = Lease, TTL = TtlSeconds } });

    private LaggingMember Member => _other.Member;

    private StandbyMonitor Monitor => Member.Context.Standby;

    private Command Fence => _other.Entry(new() { Fence = new() });

    public void Dispose() => _other.Dispose();

    [Theory]
    [InlineData("range")]
    [InlineData("transaction")]
    [InlineData("stream")]
    [InlineData("time to live")]
    [InlineData("leases")]
    [InlineData("keep-alive")]
    public async Task A_linearizable_call_is_refused_when_its_barrier_brings_a_demotion(string kind)
    {
        Member.AcknowledgeCommand(Fence);
        var context = new CallContext("test", []);
        var range = new RangeRequest { Key = B("a") };
        Task call = kind switch
        {
            "range" => Member.Keys.Range(range, context),
            "transaction" => Member.Keys.Txn(new TxnRequest { Success = { new RequestOp { RequestRange = range } } }, context),
            "stream" => Member.Keys.RangeStream(range, new Messages<RangeStreamResponse>(), context),
            "time to live" => Member.Leases.LeaseTimeToLive(new LeaseTimeToLiveRequest { ID = Lease }, context),
            "leases" => Member.Leases.LeaseLeases(new LeaseLeasesRequest(), context),
            _ => Member.KeepAliveAsync(Lease),
        };
        Assert.Equal(StandbyErrors.NotPrimary.Message, (await RefusedAsync(() => call)).Text);
    }

    [Fact]
    public async Task A_keep_alive_begins_anew_when_the_cluster_was_fenced_and_resumed_during_it()
    {
        Member.AcknowledgeCommand(Fence);
        Member.AcknowledgeCommand(new() { Standby = new() { Generation = 1, Resume = new() } });
        Assert.Equal(TtlSeconds, await Member.KeepAliveAsync(Lease));

        // The resumption reset the lease's time, so the renewal from before it does not count.
        Assert.True(Member.IsRenewed(Lease));
    }

    [Fact]
    public async Task A_write_is_accepted_by_a_member_that_has_not_applied_the_promotion_yet()
    {
        _other.Follow();
        Member.AcknowledgeCommand(_other.Entry(new() { Promote = new() { Bump = 1000 } }));
        Assert.Equal(1002, (await PutAsync([])).Header.Revision);
    }

    [Fact]
    public async Task A_Go_client_is_told_to_retry_a_write_that_a_demotion_overtook()
    {
        _other.Do(new() { SetStandby = new() { Standby = _other.Remote } });
        Member.AcknowledgeCommand(Fence);
        Assert.Equal("there is no connection available", (await RefusedAsync(() => PutAsync([new("user-agent", "grpc-go/1.59.0")]))).Text);
    }

    [Fact]
    public async Task A_superseded_member_refuses_clients_before_its_store_knows()
    {
        Monitor.Supersede(Member.Store.Standby);
        var context = new CallContext("test", []);
        var range = new RangeRequest { Key = B("a"), Serializable = true };
        var pieces = new Messages<RangeStreamResponse>();
        Assert.Equal(StandbyErrors.NotPrimary.Message, (await RefusedAsync(() => PutAsync([]))).Text);
        Assert.Equal(StandbyErrors.Fenced.Message, (await RefusedAsync(() => Member.Keys.Range(range, context))).Text);
        Assert.Equal(StandbyErrors.Fenced.Message, (await RefusedAsync(() => Member.Keys.RangeStream(range, pieces, context))).Text);
    }

    [Fact]
    public void A_member_stays_superseded_until_its_cluster_has_changed_its_role_or_epoch()
    {
        Monitor.Supersede(Member.Store.Standby);

        // Entries from before the failover, applied in one go.
        Member.Store.StandbyChanged = null;
        _other.Do(new() { Fence = new() });
        _other.Do(new() { Resume = new() });
        Monitor.Look();
        Assert.False(Monitor.IsPrimary);

        _other.Follow();
        _other.Do(new() { Promote = new() { Bump = 1000 } });
        Monitor.Look();
        Assert.True(Monitor.IsPrimary);
    }

    [Fact]
    public async Task A_watch_ends_when_the_keys_are_hidden_even_if_they_show_again_at_once()
    {
        _other.Follow();
        var requests = new HeldRequests();
        Task watching = Member.NewWatchService().Watch(requests, new Messages<WatchResponse>(), new CallContext("/etcdserverpb.Watch/Watch", []));
        _other.Do(new() { Follow = new() { Source = _other.Remote, NeedsCopy = true } });
        _other.Do(new() { BeginCopy = new() });
        _other.Do(new() { EndCopy = new() { Revision = 1 } });
        requests.Next.SetResult(false);
        Assert.Equal(StandbyErrors.Copying.Message, (await RefusedAsync(() => watching)).Text);
    }

    [Theory]
    [InlineData("/veche.v1.Standby/Fetch")]
    [InlineData("/veche.v1.Standby/CallBack")]
    [InlineData("/veche.v1.Standby/Follow")]
    [InlineData("/veche.v1.Standby/Promote")]
    [InlineData("/veche.v1.Standby/Fence")]
    [InlineData("/veche.v1.Gateways/Poll")]
    public async Task Other_clusters_gateways_and_operators_are_answered_from_a_confirmed_role(string method)
    {
        Member.AcknowledgeCommand(Fence);
        await Member.AdmitAsync(method);
        Assert.Equal(ClusterRole.Standby, Member.Store.Standby.Role);
    }

    [Fact]
    public void An_age_counts_only_for_a_revision_that_is_applied_and_not_after_a_copy_began()
    {
        _other.Follow();
        Monitor.Record(new SourceContact(Revision: 1, AtMs: 1000, AsOfMs: 1000));
        Monitor.Record(new SourceContact(Revision: 5, AtMs: 3000, AsOfMs: 3000));
        Monitor.Record(new SourceContact(Revision: 4, AtMs: 2000, AsOfMs: 2000));
        Assert.Equal((1000 * NsPerMs, 5), (Monitor.AsOfNs(), Monitor.Status().Lag.SourceRevision));

        _other.Do(new() { Follow = new() { Source = _other.Remote, NeedsCopy = true } });
        _other.Do(new() { BeginCopy = new() });
        _other.Do(new() { EndCopy = new() { Revision = 9 } });
        Assert.Null(Monitor.AsOfNs());
    }

    [Fact]
    public void A_follower_takes_the_leaders_lag_only_of_its_own_generation()
    {
        byte[] Answer(ulong generation) =>
            new StandbyStatus { State = new() { Generation = generation }, Lag = new() { SourceRevision = 1, AgeMs = 30 } }.ToByteArray();

        _other.Follow();
        Monitor.Record(Answer(2), askedMs: 1000);
        Assert.Null(Monitor.AsOfNs());
        Monitor.Record(Answer(1), askedMs: 1000);
        Assert.Equal(970 * NsPerMs, Monitor.AsOfNs());
    }

    [Fact]
    public async Task A_read_that_is_bounded_by_revisions_waits_for_a_report_that_was_asked_for_after_it()
    {
        const long CenturyMs = 100L * 365 * 24 * 3600 * 1000;
        using var patient = new LaggingMember(static options => options with { ElectionTimeoutMs = 3_600_000 });
        patient.Context.Standby.Record(new SourceContact(Revision: 1, AtMs: -CenturyMs, AsOfMs: -CenturyMs));
        Task<(long? AsOfNs, string? Warning)> read = StandbyReads.AdmitAsync(patient.Context, ReadConcern.Parse("bounded:revisions=0"), default);
        patient.Context.Standby.Record(new SourceContact(Revision: 1, AtMs: CenturyMs, AsOfMs: CenturyMs));
        Assert.Equal(CenturyMs * NsPerMs, (await read).AsOfNs);
    }

    private Task<PutResponse> PutAsync(Metadata headers) => new StandbyGate(Member.Context, Member.Confirmation)
        .RunAsync(new PutRequest { Key = B("a") }, new CallContext("/etcdserverpb.KV/Put", headers), Member.Keys.Put);

    /// <summary>Ignores cancellation, so that the call cannot end before the test lets it.</summary>
    private sealed class HeldRequests : IAsyncStreamReader<WatchRequest>
    {
        public TaskCompletionSource<bool> Next { get; } = new();

        public WatchRequest Current => throw new NotSupportedException();

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Next.Task;
    }
}
