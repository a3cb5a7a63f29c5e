using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Locks;
using Veche.Server.Services;
using Veche.Server.Tests.Auth;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Locks;

/// <summary>
/// Something happens while a contender waits for a lock or an election. The lease 1 holds the lock l. A call runs on the test's thread until it waits.
/// </summary>
public sealed class QueueRaceTests : IDisposable
{
    private const string Expired = "mutex: session is expired";

    private readonly LaggingMember _member = new();
    private readonly CancellationTokenSource _gone = new();
    private readonly LockService _locks;
    private readonly ElectionService _elections;
    private readonly QueueCleanup _cleanup;

    public QueueRaceTests()
    {
        _locks = new LockService(_member.NewQueue(), _member.Keys);
        _elections = new ElectionService(_member.Context, _member.NewQueue(), _member.Keys);
        _cleanup = new QueueCleanup(_member.Context, _member.Proposals);
        _member.AddUsers();
        for (long lease = 1; lease <= 3; lease++)
        {
            _member.Do(new() { LeaseGrant = new() { ID = lease, TTL = TtlSeconds } });
        }

        Put(1);
    }

    private int Waiters => _member.Context.Watches.WatcherCount;

    public void Dispose()
    {
        _cleanup.Dispose();
        _gone.Dispose();
        _member.Dispose();
    }

    [Fact]
    public async Task A_waiter_whose_lease_ends_as_the_holder_leaves_is_not_granted_the_lock()
    {
        Task waiting = LockAsync(2);

        // At the other members, after the waiter has found no key before its own.
        _member.Later = (_member.Barriers + 2, new Command { LeaseRevoke = new() { ID = 2 } });
        Delete(1);
        Assert.Equal(Expired, (await RefusedAsync(() => waiting)).Text);
    }

    [Fact]
    public async Task A_waiter_whose_key_was_made_anew_behind_another_is_not_granted_the_lock()
    {
        Task waiting = LockAsync(2);
        Put(3);
        Delete(2);
        Put(2);
        Delete(1);
        Assert.Equal(Expired, (await RefusedAsync(() => waiting)).Text);
    }

    [Fact]
    public async Task A_waiter_goes_on_waiting_when_the_one_before_it_gives_up()
    {
        Put(2);
        Task<LockResponse> waiting = LockAsync(3);
        long reads = _member.Store.Counters.Ranges;
        Delete(2);
        await UntilAsync(() => waiting.IsCompleted || (_member.Store.Counters.Ranges > reads && Waiters == 1));
        Assert.False(waiting.IsCompleted);
        Delete(1);
        await waiting;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_release_between_the_read_and_the_watch_is_noticed(bool isCompacted)
    {
        long reads = _member.Store.Counters.Ranges;
        _member.StatusRead = () =>
        {
            if (_member.Store.Counters.Ranges > reads)
            {
                _member.StatusRead = null;
                Delete(1);
                Put(3);
                _member.Do(new() { Compact = new() { Revision = isCompacted ? _member.Store.CurrentRevision : 1 } });
            }
        };
        Task waiting = LockAsync(2);
        Assert.Null(_member.StatusRead);
        Assert.True(_member.Store.Counters.Ranges > reads + 1, "the waiter did not look again");
        await waiting;
    }

    [Fact]
    public async Task A_holder_that_asks_again_keeps_its_place_before_a_waiter()
    {
        Put(2);
        Task<LockResponse> again = LockAsync(1);
        Assert.Equal(0, Waiters);
        Assert.Equal(B("l/1"), (await again).Key);
    }

    [Fact]
    public async Task The_lease_that_is_granted_for_a_waiter_is_kept_alive()
    {
        Task<CampaignResponse> waiting = _elections.Campaign(new CampaignRequest { Name = B("l") }, Context());
        Delete(1);
        Assert.True(_member.IsRenewed((await waiting).Leader.Lease, ttlSeconds: 60));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_lease_that_a_waiter_brings_is_not_renewed(bool campaigns)
    {
        Task waiting = campaigns ? _elections.Campaign(new CampaignRequest { Name = B("l"), Lease = 2 }, Context()) : LockAsync(2);
        Delete(1);
        await waiting;
        Assert.False(_member.IsRenewed(2));
    }

    [Fact]
    public async Task A_cancelled_waiter_does_not_delete_a_later_key_of_its_lease()
    {
        Task waiting = LockAsync(2);
        Delete(2);
        Put(2);
        await CancelAsync(waiting);
        Assert.Equal("l/1 l/2", Keys());
    }

    [Fact]
    public async Task A_cancelled_waiter_leaves_while_the_member_is_far_behind()
    {
        using var member = new LaggingMember(static options => options with { WriteDelayBoundMs = 0 });
        member.Do(new() { LeaseGrant = new() { ID = 2, TTL = TtlSeconds } });
        member.Do(new() { Put = new() { Key = B("l/1") } });
        using var cleanup = new QueueCleanup(member.Context, member.Proposals);
        (LockRequest request, CallContext call) = (new() { Name = B("l"), Lease = 2 }, Context());
        Task waiting = cleanup.GuardAsync(request, call, new LockService(member.NewQueue(), member.Keys).Lock(request, call));
        Task<RangeResponse> OwnKey() => member.CallAsync("/etcdserverpb.KV/Range", new RangeRequest { Key = B("l/2") }, member.Keys.Range);
        Assert.Single((await OwnKey()).Kvs);

        member.Unapplied = 5001;
        await CancelAsync(waiting);
        Assert.Empty((await OwnKey()).Kvs);
    }

    [Fact]
    public async Task A_cancelled_waiter_leaves_while_writes_are_refused_for_overload()
    {
        Task waiting = LockAsync(2);
        TaskCompletionSource held = _member.Held = new();
        List<Task> writes = [];
        while (_member.Admission.RefusedForRoom + _member.Admission.RefusedForShare == 0)
        {
            writes.Add(_member.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = B("a") }, _member.Keys.Put));
        }

        _member.Held = null;
        await CancelAsync(waiting);
        Assert.Equal("l/1", Keys());
        held.SetResult();
        await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cancelled_waiter_leaves_although_users_changed_during_its_wait(bool wasEnabled)
    {
        Task waiting = LockAsync(2, wasEnabled ? _member.TokenFor("alice") : []);
        _member.Acknowledge(wasEnabled ? new() { RoleAdd = new() { Name = "s" } } : new AuthCommand { Enable = new() });
        await CancelAsync(waiting);
        Assert.Equal("l/1", Keys());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_waiter_without_a_lease_keeps_its_place_through_a_change_of_users(bool campaigns)
    {
        Metadata alice = _member.TokenFor("alice");
        Task waiting = campaigns
            ? _member.CallAsync("/v3electionpb.Election/Campaign", new CampaignRequest { Name = B("l") }, _elections.Campaign, alice)
            : LockAsync(0, alice);
        _member.Acknowledge(new AuthCommand { RoleAdd = new() { Name = "s" } });
        Delete(1);
        await UntilAsync(() => waiting.IsCompleted || _member.Store.LeaseCount > 4);
        Assert.Equal(4, _member.Store.LeaseCount);
        await waiting;
    }

    [Fact]
    public async Task A_waiter_that_has_lost_its_permission_is_not_granted_the_lock()
    {
        Task waiting = LockAsync(2, _member.TokenFor("alice"));
        _member.Acknowledge(new AuthCommand { UserRevokeRole = new() { Name = "alice", Role = "r" } });
        Delete(1);
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(() => waiting)).Code);
        Assert.Empty(Keys());
    }

    [Fact]
    public async Task A_leader_of_an_earlier_campaign_neither_proclaims_nor_resigns_for_the_next()
    {
        LeaderKey earlier = (await _elections.Campaign(new CampaignRequest { Name = B("l"), Lease = 1 }, Context())).Leader;
        Delete(1);
        Put(1);
        Assert.Equal("election: not leader", (await RefusedAsync(() => _elections.Proclaim(new ProclaimRequest { Leader = earlier }, Context()))).Text);
        await _elections.Resign(new ResignRequest { Leader = earlier }, Context());
        Assert.Equal("l/1", Keys());
    }

    [Fact]
    public async Task An_observer_hears_once_of_each_leader_also_of_one_elected_while_it_was_sent_the_last()
    {
        Put(2);
        List<string> leaders = [];
        var responses = new Observer(response =>
        {
            leaders.Add(response.Kv.Key.ToStringUtf8());
            if (leaders.Count == 1)
            {
                Delete(1);
            }
            else if (leaders.Count == 2)
            {
                Put(3);
            }
        });
        Task observing = _elections.Observe(new LeaderRequest { Name = B("l") }, responses, Context());
        Assert.Equal(["l/1", "l/2"], leaders);
        await CancelAsync(observing);
    }

    private CallContext Context(Metadata? headers = null) => new("/v3lockpb.Lock/Lock", headers ?? [], _gone.Token);

    private Task<LockResponse> LockAsync(long lease, Metadata? headers = null)
    {
        (LockRequest request, CallContext call) = (new() { Name = B("l"), Lease = lease }, Context(headers));
        return _cleanup.GuardAsync(request, call, _member.Gate.RunAsync(request, call, _locks.Lock));
    }

    private async Task CancelAsync(Task call)
    {
        await _gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    private void Put(long lease) => _member.Do(new() { Put = new() { Key = B($"l/{lease}"), Lease = lease } });

    private void Delete(long lease) => _member.Do(new() { DeleteRange = new() { Key = B($"l/{lease}") } });

    private string Keys() => string.Join(
        ' ',
        _member.Store.Range(new RangeRequest { Key = B("l/"), RangeEnd = B("l0") }, new Caller { IsMember = true }).Kvs
            .Select(static kv => kv.Key.ToStringUtf8()));

    private sealed class Observer(Action<LeaderResponse> sent) : IServerStreamWriter<LeaderResponse>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(LeaderResponse message) => WriteAsync(message, default);

        public Task WriteAsync(LeaderResponse message, CancellationToken cancellationToken)
        {
            sent(message);
            return Task.CompletedTask;
        }
    }
}
