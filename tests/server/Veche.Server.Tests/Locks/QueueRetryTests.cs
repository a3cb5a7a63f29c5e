using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Server.Locks;
using Veche.Server.Services;
using Veche.Server.Tests.Auth;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Locks;

/// <summary>
/// Several calls of one lease meet at its key, because a client has given up on a call and retried it. Each test runs for locks and for elections.
/// A call runs on the test's thread until it waits.
/// </summary>
public abstract class QueueRetryTests : IDisposable
{
    private const string Expired = "mutex: session is expired";
    private const string TimedOut = "etcdserver: request timed out";

    private readonly LaggingMember _member = new();
    private readonly bool _campaigns;
    private readonly LockService _locks;
    private readonly ElectionService _elections;
    private readonly QueueCleanup _cleanup;

    private protected QueueRetryTests(bool campaigns)
    {
        _campaigns = campaigns;
        _locks = new LockService(_member.NewQueue(), _member.Keys);
        _elections = new ElectionService(_member.Context, _member.NewQueue(), _member.Keys);
        _cleanup = new QueueCleanup(_member.Context, _member.Proposals);
        for (long lease = 1; lease <= 3; lease++)
        {
            _member.Do(new() { LeaseGrant = new() { ID = lease, TTL = TtlSeconds } });
        }
    }

    public void Dispose()
    {
        _cleanup.Dispose();
        _member.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task An_entry_that_arrives_after_its_retry_was_granted_changes_nothing()
    {
        (Call first, TaskCompletionSource entry) = Delay(() => Acquire(2));
        first.Cancel();
        await Acquire(2).Done;
        long revision = _member.Store.CurrentRevision;

        entry.SetResult();
        await first.EndedAsync();
        Assert.Equal(("l/2", revision), (Keys(), _member.Store.CurrentRevision));
    }

    [Fact]
    public async Task An_entry_that_arrives_while_its_retry_waits_leaves_that_its_place()
    {
        Put(1);
        (Call first, TaskCompletionSource entry) = Delay(() => Acquire(2));
        first.Cancel();
        Call retry = Acquire(2);
        Put(3);

        entry.SetResult();
        await first.EndedAsync();
        Delete(1);
        await retry.Done;
        Assert.Equal("l/2 l/3", Keys());
    }

    [Fact]
    public async Task An_entry_that_arrives_after_its_caller_has_gone_is_undone()
    {
        (Call first, TaskCompletionSource entry) = Delay(() => Acquire(2));
        first.Cancel();
        entry.SetResult();
        await first.EndedAsync();
        Assert.Empty(Keys());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_late_cleanup_leaves_the_key_to_a_retry(bool isGranted)
    {
        Put(1);
        Call first = Acquire(2);
        TaskCompletionSource cleanup = await DelayCleanupAsync(first);
        Call retry = Acquire(2);
        if (isGranted)
        {
            Delete(1);
            await retry.Done;
        }

        cleanup.SetResult();
        await first.EndedAsync();
        Assert.Equal(isGranted ? "l/2" : "l/1 l/2", Keys());
        Delete(1);
        await retry.Done;
    }

    [Fact]
    public async Task A_retry_whose_key_is_cleaned_up_before_it_takes_it_over_enters_anew()
    {
        Put(1);
        Put(2);
        (Call retry, TaskCompletionSource takeover) = await DelaySecondWriteAsync(() => Acquire(2));
        Delete(2);
        takeover.SetResult();
        await UntilAsync(() => Keys() == "l/1 l/2");
        Delete(1);
        await retry.Done;
    }

    [Fact]
    public async Task A_holder_that_asks_again_and_gives_up_keeps_the_lock()
    {
        await Acquire(2).Done;
        (Call again, TaskCompletionSource takeover) = await DelaySecondWriteAsync(() => Acquire(2));
        again.Cancel();
        takeover.SetResult();
        await again.EndedAsync();
        Assert.Equal("l/2", Keys());
    }

    [Fact]
    public async Task A_call_is_not_granted_a_key_that_another_call_is_about_to_remove()
    {
        Put(1);
        Call first = Acquire(2), second = Acquire(2);
        TaskCompletionSource cleanup = await DelayCleanupAsync(second);
        Delete(1);
        await first.Done;

        cleanup.SetResult();
        await second.EndedAsync();
        Assert.Equal("l/2", Keys());
    }

    [Fact]
    public async Task Two_waiting_calls_of_one_lease_are_both_granted()
    {
        Put(1);
        Call first = Acquire(2), second = Acquire(2);
        Delete(1);
        Assert.Equal((await first.Done).Key, (await second.Done).Key);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Waiters_of_one_lease_that_all_give_up_leave_no_key(bool isRetryFirst)
    {
        Put(1);
        Call[] calls = [Acquire(2), Acquire(2)];
        foreach (Call call in isRetryFirst ? Enumerable.Reverse(calls) : calls)
        {
            call.Cancel();
            await call.EndedAsync();
        }

        Assert.Equal("l/1", Keys());
    }

    [Fact]
    public async Task A_waiter_whose_key_another_call_has_given_up_enters_again()
    {
        Put(1);
        Call first = Acquire(2), second = Acquire(2);
        second.Cancel();
        await second.EndedAsync();
        Delete(1);
        await first.Done;
        Assert.Equal("l/2", Keys());
    }

    [Fact]
    public async Task A_waiter_whose_key_was_granted_to_a_retry_and_released_does_not_enter_again()
    {
        Put(1);
        Call first = Acquire(2);
        TaskCompletionSource reads = _member.HeldBarriers = new();
        Put(2);
        Delete(1);
        Delete(2);
        reads.SetResult();
        Assert.Equal(Expired, (await RefusedAsync(() => first.Done)).Text);
        Assert.Empty(Keys());
    }

    [Fact]
    public async Task A_waiter_whose_own_key_was_deleted_does_not_enter_again()
    {
        Put(1);
        Call waiter = Acquire(2);
        Delete(2);
        Delete(1);
        Assert.Equal(Expired, (await RefusedAsync(() => waiter.Done)).Text);
    }

    [Fact]
    public async Task An_entry_in_doubt_is_removed_from_behind_a_holder()
    {
        Put(1);
        (Call call, TaskCompletionSource entry) = Delay(() => Acquire(2));
        Put(2);
        await TimeOutAsync(call, entry);
        Assert.Equal("l/1", Keys());
    }

    [Fact]
    public async Task An_entry_in_doubt_does_not_remove_what_its_retry_was_granted()
    {
        (Call first, TaskCompletionSource entry) = Delay(() => Acquire(2));
        await Acquire(2).Done;
        await TimeOutAsync(first, entry);
        Assert.Equal("l/2", Keys());
    }

    [Fact]
    public async Task An_entry_in_doubt_does_not_end_the_wait_of_its_retry()
    {
        Put(1);
        (Call first, TaskCompletionSource entry) = Delay(() => Acquire(2));
        Call retry = Acquire(2);
        await TimeOutAsync(first, entry);
        Delete(1);
        await retry.Done;
        Assert.Equal("l/2", Keys());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_late_release_does_not_remove_the_next_grant(bool isRetried)
    {
        LeaderKey held = await Acquire(2).Done;
        (Call release, TaskCompletionSource deletion) = Delay(() => Release(held));
        release.Cancel();
        if (isRetried)
        {
            await Release(held).Done;
        }

        await Acquire(2).Done;
        deletion.SetResult();
        await Task.WhenAny(release.Done);
        Assert.Equal("l/2", Keys());
    }

    [Fact]
    public async Task A_release_whose_connection_is_closed_deletes_nothing_even_before_its_token_is_cancelled()
    {
        Platform.NeedsLinux("the state of a TCP connection");
        LeaderKey held = await Acquire(2).Done;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using Socket accepted = await listener.AcceptSocketAsync();
        client.Client.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await accepted.ReceiveAsync(new byte[1]));

        var call = new CallContext("/v3lockpb.Lock/Unlock", []);
        call.GetHttpContext().Features.Set<IConnectionSocketFeature>(new SocketFeature(accepted));
        Assert.Equal(StatusCode.Cancelled, (await Assert.ThrowsAsync<RpcException>(() => ReleaseAsync(held, call))).StatusCode);
        Assert.Equal("l/2", Keys());
    }

    [Fact]
    public async Task A_member_that_is_behind_releases_the_present_key()
    {
        LeaderKey held = await Acquire(2).Done;
        _member.AcknowledgeCommand(new Command { Put = new() { Key = held.Key, Lease = 2 } });
        await Release(held).Done;
        Assert.Empty(Keys());
    }

    [Fact]
    public async Task Permission_to_write_is_enough_to_unlock_and_not_to_resign()
    {
        LeaderKey held = await Acquire(2).Done;
        _member.AddUsers();
        var writeOnly = new Permission { PermType = Permission.Types.Type.Write, Key = B("a"), RangeEnd = B("m") };
        _member.Do(new() { Auth = new() { RoleGrantPermission = new() { Name = "r", Perm = writeOnly } } });
        Task release = Release(held, _member.TokenFor("alice")).Done;
        await Task.WhenAny(release);
        Assert.Equal(_campaigns ? (false, "l/2") : (true, string.Empty), (release.IsCompletedSuccessfully, Keys()));
    }

    [Fact]
    public async Task Taking_a_lock_and_releasing_it_are_one_log_entry_each()
    {
        long before = _member.Status.LastIndex;
        LeaderKey held = await Acquire(1).Done;
        Call waiter = Acquire(2);
        await Release(held).Done;
        await Release(await waiter.Done).Done;
        Assert.Equal(before + 4, _member.Status.LastIndex);
    }

    /// <summary>The seed draws when each client gives up, and the scheduler does the rest.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Clients_that_give_up_and_retry_at_random_keep_their_keys_while_they_hold_the_lock(int seed)
    {
        await Task.WhenAll(Enumerable.Range(1, 3).Select(lease => Task.Run(async () =>
        {
            var random = new Random((seed * 10) + lease);
            for (int round = 0; round < 200; round++)
            {
                List<Call> calls = [];
                do
                {
                    calls.LastOrDefault()?.Cancel();
                    calls.Add(Acquire(lease));
                    for (int turns = random.Next(20); turns > 0; turns--)
                    {
                        await Task.Yield();
                    }
                }
                while (calls.Count < 4 && !calls[^1].Done.IsCompleted);

                LeaderKey held = await calls[^1].Done;
                await Task.WhenAll(calls.Select(static call => Task.WhenAny(call.Done)));
                Assert.Equal($"l/{lease}", Keys().Split(' ')[0]);
                await Release(held).Done;
            }
        })).Select(RevokeAllOnFailureAsync));
        Assert.Empty(Keys());
    }

    private static async Task TimeOutAsync(Call call, TaskCompletionSource write)
    {
        write.SetException(new OutcomeUnknownException("timed out"));
        Assert.Equal(TimedOut, (await RefusedAsync(() => call.Done)).Text);
    }

    /// <summary>So that the other clients do not wait for the failed one forever.</summary>
    private async Task RevokeAllOnFailureAsync(Task client)
    {
        await Task.WhenAny(client);
        for (long lease = 1; client.IsFaulted && lease <= 3; lease++)
        {
            _member.Apply(new Command { LeaseRevoke = new() { ID = lease } });
        }

        await client;
    }

    private Call Acquire(long lease) => new(async call => _campaigns
        ? (await ServeAsync(new CampaignRequest { Name = B("l"), Lease = lease }, call, _elections.Campaign)).Leader
        : new LeaderKey { Key = (await ServeAsync(new LockRequest { Name = B("l"), Lease = lease }, call, _locks.Lock)).Key });

    private Call Release(LeaderKey held, Metadata? headers = null) => new(call => ReleaseAsync(held, call), headers);

    private async Task<LeaderKey> ReleaseAsync(LeaderKey held, ServerCallContext call)
    {
        await (_campaigns
            ? ServeAsync(new ResignRequest { Leader = held }, call, _elections.Resign)
            : (Task)ServeAsync(new UnlockRequest { Key = held.Key }, call, _locks.Unlock));
        return held;
    }

    private Task<TResponse> ServeAsync<TRequest, TResponse>(TRequest request, ServerCallContext call, Func<TRequest, ServerCallContext, Task<TResponse>> method)
        where TRequest : class => _cleanup.GuardAsync(request, call, _member.Gate.RunAsync(request, call, method));

    /// <summary>The call's first write stays in flight until the result is set.</summary>
    private (Call Call, TaskCompletionSource Write) Delay(Func<Call> start)
    {
        TaskCompletionSource write = _member.Held = new();
        Call call = start();
        _member.Held = null;
        return (call, write);
    }

    private async Task<(Call Call, TaskCompletionSource Write)> DelaySecondWriteAsync(Func<Call> start)
    {
        (Call call, TaskCompletionSource first) = Delay(start);
        return (call, await DelayNextWriteAsync(call, first.SetResult));
    }

    private Task<TaskCompletionSource> DelayCleanupAsync(Call call) => DelayNextWriteAsync(call, call.Cancel);

    private async Task<TaskCompletionSource> DelayNextWriteAsync(Call call, Action cause)
    {
        int held = _member.HeldCommands;
        TaskCompletionSource write = _member.Held = new();
        cause();
        await UntilAsync(() => _member.HeldCommands > held || call.Done.IsCompleted);
        _member.Held = null;
        Assert.False(call.Done.IsCompleted, "the call has ended without another write");
        return write;
    }

    private void Put(long lease) => _member.Do(new() { Put = new() { Key = B($"l/{lease}"), Lease = lease } });

    private void Delete(long lease) => _member.Do(new() { DeleteRange = new() { Key = B($"l/{lease}") } });

    /// <summary>In the order of the queue.</summary>
    private string Keys() => string.Join(
        ' ',
        _member.Store.Range(new RangeRequest { Key = B("l/"), RangeEnd = B("l0") }, new Caller { IsMember = true }).Kvs
            .OrderBy(static kv => kv.CreateRevision).Select(static kv => kv.Key.ToStringUtf8()));

    private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;

    private sealed class Call
    {
        private readonly CancellationTokenSource _gone = new();

        public Call(Func<ServerCallContext, Task<LeaderKey>> run, Metadata? headers = null) =>
            Done = run(new CallContext("/v3lockpb.Lock/Lock", headers ?? [], _gone.Token));

        public Task<LeaderKey> Done { get; }

        public void Cancel() => _gone.Cancel();

        public Task EndedAsync() => Assert.ThrowsAnyAsync<OperationCanceledException>(() => Done);
    }
}

public sealed class LockRetryTests() : QueueRetryTests(campaigns: false);

public sealed class ElectionRetryTests() : QueueRetryTests(campaigns: true);
