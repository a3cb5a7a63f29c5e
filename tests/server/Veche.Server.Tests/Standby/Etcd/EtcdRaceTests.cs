using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Server.Standby;
using Veche.Server.Standby.Etcd;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Standby.Etcd;

/// <summary>etcd changes between two of the calls that make one answer. It begins at revision 2, with one key on one lease.</summary>
public sealed class EtcdRaceTests : IAsyncDisposable
{
    private const long Lease = 7;

    private readonly ScriptedCluster _etcd = new(RemoteCluster.Types.Kind.Etcd);
    private readonly List<long> _leases = [Lease];
    private readonly List<AlarmMember> _alarms = [];
    private readonly ISource _source;
    private Messages<WatchResponse> _watch = NewWatch();
    private long _revision = 1;
    private long _compactRevision;

    /// <summary>Sees each request before etcd answers it.</summary>
    private Action<object>? _before;

    public EtcdRaceTests()
    {
        _etcd.Answer = Answer;
        _source = _etcd.Sources.Open(_etcd.Remote);
        Change(Event.Types.EventType.Put, Lease);
    }

    private static FetchRequest Inventory => new() { After = 2, MaxBytes = 1 << 20, WantsInventory = true, AuthRevision = 1, IsAuthEnabled = true };

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        _etcd.Dispose();
    }

    [Fact]
    public async Task A_report_that_lacks_a_lease_has_the_deletion_of_its_keys()
    {
        Before<LeaseLeasesRequest>(() =>
        {
            _leases.Clear();
            Change(Event.Types.EventType.Delete, lease: 0);
        });
        SourceReport report = await _source.FetchAsync(Inventory, default);
        Assert.Equal((true, 0, 3, 1), (report.HasInventory, report.Leases.Count, report.Revision, report.Revisions.Count));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lease_that_is_granted_after_the_list_is_in_the_inventory_or_there_is_none(bool isAlive)
    {
        Before<LeaseTimeToLiveRequest>(() =>
        {
            _leases.AddRange(isAlive ? [8] : []);
            Change(Event.Types.EventType.Put, lease: 8);
        });
        SourceReport report = await _source.FetchAsync(Inventory, default);
        Assert.Equal((isAlive, isAlive), (report.HasInventory, report.Leases.Any(static lease => lease.Id == 8)));
    }

    [Fact]
    public async Task The_last_report_of_a_takeover_looks_at_the_users_however_recently_they_were_equal()
    {
        await _source.FetchAsync(Inventory, default);
        _etcd.Calls.Clear();
        await _source.FetchAsync(new FetchRequest(Inventory) { IsFinal = true }, default);
        Assert.Contains("AuthStatus", _etcd.Calls);
    }

    [Fact]
    public async Task The_revision_of_the_fence_includes_a_write_just_before_the_alarm()
    {
        Before<AlarmRequest>(() => Change(Event.Types.EventType.Put, lease: 0));
        Assert.Equal(3, await _source.FenceAsync(new StandbyCommand.Types.Demote { Attempt = 1 }, default));
    }

    [Fact]
    public async Task A_hash_of_the_newest_revision_is_not_taken_for_one_of_the_compacted_revision()
    {
        _compactRevision = 2;
        await _source.HashAsync(2, default);
        Before<HashKVRequest>(() => Change(Event.Types.EventType.Put, lease: 0));
        Assert.Contains("cannot hash it", (await Assert.ThrowsAsync<SourceException>(() => _source.HashAsync(2, default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_is_cut_off_is_not_asked_for_a_snapshot()
    {
        Before<RangeRequest>(static () => throw new RpcException(new Status(StatusCode.Unavailable, "etcdserver: no leader")));
        await Assert.ThrowsAsync<SourceException>(() => _source.DownloadAsync(Stream.Null, static (_, _) => { }, default));
    }

    [Fact]
    public async Task Users_that_change_again_before_the_standby_has_applied_them_are_downloaded_again()
    {
        _etcd.Member.AddUsers();
        _etcd.Member.TokenFor("root");
        await _source.FetchAsync(Inventory, default);
        _etcd.Member.Do(new() { Auth = new() { UserDelete = new() { Name = "alice" } } });
        Assert.Single((await _source.FetchAsync(Inventory, default)).Users.Users);
    }

    [Fact]
    public async Task No_takeover_begins_while_another_standby_has_fenced_etcd()
    {
        _etcd.Follow();
        _alarms.Add(new AlarmMember { MemberID = FenceAlarm.IdOf(standbyId: 1, attempt: 1) });
        SourceException refusal = await Assert.ThrowsAsync<SourceException>(() => _source.PrepareTakeoverAsync(allowsDirectClients: true, default));
        Assert.Contains("another standby has fenced etcd", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_member_is_watched_anew_and_may_be_of_an_etcd_that_was_restored_from_before_a_compaction()
    {
        await using ISource source = _etcd.Sources.Open(new RemoteCluster(_etcd.Remote) { Endpoints = { "https://other.invalid:2379" } });
        _compactRevision = 2;
        var fetch = new FetchRequest { After = 2, MaxBytes = 1 << 20 };
        Assert.Equal(2, (await source.FetchAsync(fetch, default)).CompactRevision);
        Before<RangeRequest>(() =>
        {
            (_revision, _compactRevision, _watch) = (1, 0, NewWatch());
            Change(Event.Types.EventType.Put, lease: 0);
            throw new RpcException(new Status(StatusCode.Unavailable, "connection refused"));
        });
        Assert.Equal(0, (await source.FetchAsync(fetch, default)).CompactRevision);
        Assert.Equal(2, _etcd.Calls.Count(static call => call == "Watch"));
    }

    [Fact]
    public async Task A_veto_that_comes_just_before_the_alarm_fails_the_fence()
    {
        Before<AlarmRequest>(() => _leases.Add((long)FenceAlarm.IdOf(_etcd.Member.Context.Identity.ClusterId, 4)));
        SourceException failure = await Assert.ThrowsAsync<SourceException>(() => _source.FenceAsync(new() { Attempt = 4 }, default));
        Assert.Contains("has released its clients", failure.Message, StringComparison.Ordinal);
        Assert.Equal("Alarm", _etcd.Calls.Last());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failover_closes_a_fenced_etcd_or_says_that_it_could_not(bool answers)
    {
        _etcd.Follow();
        _alarms.Add(new AlarmMember { MemberID = FenceAlarm.IdOf(_etcd.Member.Context.Identity.ClusterId, attempt: 1), Alarm = AlarmType.Nospace });
        bool isClosed = false;
        _before = request => isClosed |= request is AlarmRequest { Alarm: AlarmType.Corrupt }
            && (answers ? true : throw new RpcException(new Status(StatusCode.Unavailable, "connection refused")));
        PromoteReply reply = await new Promotion(_etcd.Member.Context, _etcd.Sources, _etcd.Commands).RunAsync(new PromoteRequest { Force = true }, default);
        Assert.Equal(
            (PromoteReply.Types.Outcome.Promoted, answers, !answers),
            (reply.Outcome, isClosed, reply.Warnings.Any(static warning => warning.Contains("keep it stopped", StringComparison.Ordinal))));
    }

    private static Messages<WatchResponse> NewWatch()
    {
        var watch = new Messages<WatchResponse>();
        _ = watch.WriteAsync(new WatchResponse { Created = true });
        return watch;
    }

    /// <summary>The member's store stands in for etcd's users.</summary>
    private Messages<SnapshotResponse> Snapshot()
    {
        using var file = new MemoryStream();
        using Store.Backups.StoreBackup backup = _etcd.Member.Store.OpenBackup("3.5.0");
        backup.WriteTo(file);
        file.Write(SHA256.HashData(file.ToArray()));
        var snapshot = new Messages<SnapshotResponse>();
        _ = snapshot.WriteAsync(new SnapshotResponse { Blob = ByteString.CopyFrom(file.ToArray()) });
        snapshot.Complete();
        return snapshot;
    }

    private void Before<TRequest>(Action once) => _before = request =>
    {
        if (request is TRequest)
        {
            _before = null;
            once();
        }
    };

    private void Change(Event.Types.EventType type, long lease) =>
        _ = _watch.WriteAsync(new() { Events = { new Event { Type = type, Kv = new() { Key = B("a"), ModRevision = ++_revision, Lease = lease } } } });

    private object Answer(object request)
    {
        _before?.Invoke(request);
        var header = new ResponseHeader { ClusterId = ScriptedCluster.Id, Revision = _revision };
        return request switch
        {
            "Watch" or WatchRequest => _watch,
            RangeRequest range when range.Revision > 0 && range.Revision < _compactRevision =>
                throw new RpcException(new Status(StatusCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted")),
            RangeRequest => new RangeResponse { Header = header },
            TxnRequest => new TxnResponse { Header = header },
            StatusRequest => new StatusResponse { Header = header, Version = "3.5.30", Errors = { _alarms.Select(static _ => "NOSPACE") } },
            MemberListRequest => new MemberListResponse { Members = { new Member() } },
            AuthStatusRequest => new AuthStatusResponse { AuthRevision = _etcd.Member.Store.Auth.Revision },
            LeaseLeasesRequest => new LeaseLeasesResponse { Leases = { _leases.Select(static id => new LeaseStatus { ID = id }) } },
            LeaseTimeToLiveRequest asked => new LeaseTimeToLiveResponse { ID = asked.ID, GrantedTTL = _leases.Contains(asked.ID) ? 60 : 0 },
            HashKVRequest => new HashKVResponse { Header = header, CompactRevision = _compactRevision },
            AlarmRequest => new AlarmResponse { Alarms = { _alarms } },
            SnapshotRequest => Snapshot(),
            _ => throw new InvalidOperationException($"unexpected {request.GetType().Name}"),
        };
    }
}
