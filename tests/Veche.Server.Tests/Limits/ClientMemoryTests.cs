using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Veche.Server.Limits;
using Veche.Server.Monitoring;
using Veche.Server.Options;

namespace Veche.Server.Tests.Limits;

public sealed class ClientMemoryTests
{
    private const int MiB = 1 << 20;

    private readonly ClientMemory _member = Create(16 * MiB, 4 * MiB);

    [Theory]
    [InlineData(null, 384L * MiB, 96L * MiB, 24L * MiB)]
    [InlineData(null, 24L << 30, 6L << 30, 256L * MiB)]
    [InlineData(null, 32L * MiB, 16L * MiB, 15L * MiB / 2)]
    [InlineData(64L * MiB, 24L << 30, 64L * MiB, 16L * MiB)]
    public void The_limits_follow_the_available_memory_or_the_setting(long? setting, long available, long member, long connection) =>
        Assert.Equal(new ClientLimits(member, connection), ClientLimits.Of(new ServerOptions { ClientMemoryBytes = setting }, available));

    [Fact]
    public void Beside_many_leases_large_requests_and_responses_get_half_and_small_ones_all()
    {
        bool isStateLarge = false;
        var member = new ClientMemory(_member.Limits, _member.Report, TimeProvider.System) { IsStateLarge = () => isStateLarge };
        CallMemory Begin() => member.Open(client: null, static () => { }).TryBeginCall(1000)!;
        Assert.True(Begin().TryHoldRequest(3 * MiB) && Begin().TryHoldRequest(3 * MiB) && Begin().TryReserveResponse(2 * MiB));
        (bool, bool, bool) Ask() => (Begin().TryHoldRequest(MiB), Begin().TryReserveResponse(MiB), Begin().TryHoldRequest(4000));
        Assert.Equal((true, true, true), Ask());
        isStateLarge = true;
        Assert.Equal((false, false, true), Ask());
    }

    [Fact]
    public void Busy_clients_are_refused_before_a_response_or_a_modest_client_would_close_one()
    {
        ConnectionMemory[] busy = [.. Enumerable.Range(0, 12).Select(_ => Open())];
        for (int call = 0; call < 2000; call++)
        {
            busy[call % busy.Length].TryBeginCall(ClientLimits.KestrelCallBytes);
        }

        Assert.InRange(_member.Bytes, 14 * MiB, 15 * MiB);
        Open().AddResponseBytes(3 * MiB);
        Assert.NotNull(Open().TryBeginCall(ClientLimits.KestrelCallBytes));
        Assert.Equal(0, _member.Report.Count(Limit.Eviction));
    }

    [Fact]
    public void A_quiet_watcher_is_not_closed_for_the_memory_that_busy_clients_hold()
    {
        var time = new FakeTimeProvider();
        ClientMemory member = Create(16 * MiB, 16 * MiB, time);
        ConnectionMemory Connect() => member.Open(client: null, static () => { });
        ConnectionMemory quiet = Connect(), busy = Connect();
        Assert.True(quiet.TryHold(3 * MiB) && busy.TryHold(9 * MiB));
        Assert.False(Connect().TryBeginCall(1)!.TryHoldRequest(MiB));
        time.Advance(ClientMemory.MaxHoldTime);
        busy.Release(1);
        Assert.Equal((false, 3 * MiB), (Connect().TryBeginCall(1)!.TryHoldRequest(MiB), quiet.Bytes));
    }

    [Fact]
    public void A_call_stays_charged_until_its_stream_and_its_handler_have_ended()
    {
        CallMemory call = Open().TryBeginCall(1000)!;
        Assert.True(call.TryShare() && call.TryHoldRequest(MiB) && call.TryAddUnmeasured(5 * MiB));
        call.SetResponseBytes(700);
        call.Dispose();
        Assert.Equal(1, call.Connection.Calls);
        call.Dispose();
        Assert.True(call.TryHoldRequest(2 * MiB));
        Assert.Equal((0, 0, false), (_member.Bytes, call.Connection.Calls, call.TryShare()));
        Assert.Equal((true, false), (_member.TryAddUnmeasured(5 * MiB), _member.TryAddUnmeasured(MiB)));
    }

    [Fact]
    public void A_connection_at_its_limit_is_refused_and_the_others_are_not()
    {
        ConnectionMemory full = Open();
        Assert.True(full.TryHold(4 * MiB));
        Assert.Null(full.TryBeginCall(1));
        Assert.NotNull(Open().TryBeginCall(1));
    }

    [Fact]
    public async Task When_all_memory_is_used_a_small_connection_displaces_the_largest()
    {
        var aborted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ConnectionMemory largest = _member.Open(client: null, aborted.SetResult);
        ConnectionMemory[] others = [Open(), Open(), Open(), Open()];
        Assert.True(largest.TryHold(4 * MiB) && others.All(static other => other.TryHold(3 * MiB)));

        Assert.False(others[0].TryHold(1));
        Assert.True(Open().TryHold(1));
        await aborted.Task;
        largest.Release(4 * MiB);
        Assert.Equal(((12 * MiB) + 1, false), (_member.Bytes, largest.TryHold(1)));
    }

    [Fact]
    public void Responses_that_exceed_all_memory_close_the_largest_connection()
    {
        ConnectionMemory small = Open(), large = Open();
        small.AddResponseBytes(MiB);
        large.AddResponseBytes(16 * MiB);
        Assert.Equal((MiB, 1), (_member.Bytes, _member.Report.Count(Limit.Eviction)));
    }

    [Fact]
    public async Task Reservations_wait_in_order_until_the_client_has_read()
    {
        ConnectionMemory connection = Open();
        connection.AddResponseBytes(2 * MiB);
        using var cancel = new CancellationTokenSource();
        Task cancelled = connection.ReserveAsync(MiB, cancel.Token);
        Task first = connection.ReserveAsync(2 * MiB, CancellationToken.None);
        Task second = connection.ReserveAsync(1, CancellationToken.None);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        connection.AddResponseBytes(-2 * MiB);
        await first;
        Assert.Equal((2 * MiB, 1), (connection.ResponseBytes, connection.Waiters));
        connection.Dispose();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        connection.AddReserved(-2 * MiB);
        Assert.Equal(0, _member.Bytes);
    }

    [Fact]
    public async Task Reservations_of_many_connections_wait_and_close_none()
    {
        CallMemory[] calls = [.. Enumerable.Range(0, 100).Select(_ => Open().TryBeginCall(1)!)];
        Task[] reserved = [.. calls.Select(static call => call.ReserveResponseAsync(MiB, CancellationToken.None))];
        Assert.Equal(93, _member.Reservations.Waiters);
        using (CallMemory modest = Open().TryBeginCall(1)!)
        {
            Assert.True(modest.ReserveResponseAsync(100_000, CancellationToken.None).IsCompletedSuccessfully);
        }

        foreach ((CallMemory call, Task wait) in calls.Zip(reserved))
        {
            await wait;
            call.Dispose();
        }

        Assert.Equal((0, 0), (_member.Bytes, _member.Report.Count(Limit.Eviction)));
    }

    [Fact]
    public async Task A_client_that_reads_nothing_is_closed_only_while_others_wait_and_a_slow_one_is_not()
    {
        var time = new FakeTimeProvider();
        ClientMemory member = Create(16 * MiB, 8 * MiB, time);
        ConnectionMemory stalled = member.Open(client: null, static () => { }), slow = member.Open(client: null, static () => { });
        stalled.AddResponseBytes(3 * MiB);
        slow.AddResponseBytes(4 * MiB);
        time.Advance(10 * ClientMemory.MaxStall);
        Task waiting = member.Open(client: null, static () => { }).ReserveAsync(MiB, CancellationToken.None);
        for (int checks = 0; checks < 5; checks++)
        {
            Assert.Equal(1, member.Reservations.Waiters);
            slow.AddResponseBytes(-1);
            time.Advance(ClientMemory.MaxStall / 4);
        }

        Assert.Equal((false, true), (stalled.HasUnread, slow.HasUnread));
        await waiting;
    }

    [Fact]
    public void Large_requests_leave_room_for_smaller_ones_and_displace_only_a_client_that_completes_nothing()
    {
        var time = new FakeTimeProvider();
        ClientMemory member = Create(16 * MiB, 8 * MiB, time);
        CallMemory Begin() => member.Open(client: null, static () => { }).TryBeginCall(1000)!;
        CallMemory busy = Begin(), idle = Begin();
        Assert.True(busy.TryHoldRequest(7 * MiB) && idle.TryHoldRequest(5 * MiB));
        Assert.Equal((false, true), (Begin().TryHoldRequest(MiB), Begin().TryHoldRequest(100_000)));

        time.Advance(ClientMemory.MaxHoldTime);
        busy.Connection.TryBeginCall(1)!.Dispose();
        Assert.True(Begin().TryHoldRequest(MiB));
        Assert.Equal((true, false), (busy.Connection.Bytes > 0, idle.Connection.Bytes > 0));
    }

    [Fact]
    public async Task Small_demands_overtake_a_large_one_but_not_for_ever()
    {
        var queue = new MemoryQueue(static (taken, bytes) => taken + bytes <= 1000);
        queue.Add(1);
        Task large = queue.TakeAsync(1000, CancellationToken.None);
        using var cancel = new CancellationTokenSource();
        Task small;
        for (int served = 0; (small = queue.TakeAsync(100, cancel.Token)).IsCompleted; served++)
        {
            Assert.InRange(served, 0, 20);
            queue.Add(-100);
        }

        queue.Add(-1);
        await large;
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => small);
        Assert.Equal((1000, 0), (queue.Bytes, queue.Waiters));
    }

    [Fact]
    public void While_memory_is_scarce_a_connection_gets_one_large_response_at_a_time()
    {
        ConnectionMemory connection = Open();
        connection.AddResponseBytes(200_000);
        Assert.True(connection.TryReserve(1));
        Assert.True(Open().TryHold(4 * MiB) && Open().TryHold(4 * MiB));
        Assert.Equal((false, true, true), (connection.TryReserve(1), connection.TakesSmallResponses, Open().TryReserve(1)));
    }

    [Fact]
    public async Task A_scan_that_is_cancelled_while_it_waits_never_runs()
    {
        var queue = new ScanQueue();
        using var running = new CountdownEvent(ScanQueue.MaxRunning);
        using var release = new ManualResetEventSlim();
        Task<bool>[] blockers = [.. Enumerable.Range(0, ScanQueue.MaxRunning).Select(_ => Task.Run(async () => await queue.RunAsync(Block, CancellationToken.None)))];
        await UntilAsync(() => running.IsSet);

        int runs = 0;
        using var cancel = new CancellationTokenSource();
        Task<int> waiting = queue.RunAsync(() => ++runs, cancel.Token).AsTask();
        await cancel.CancelAsync();
        release.Set();
        await Task.WhenAll(blockers);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        Assert.Equal(1, await queue.RunAsync(() => ++runs, CancellationToken.None));

        bool Block()
        {
            running.Signal();
            return release.Wait(Never);
        }
    }

    [Fact]
    public async Task A_large_response_is_made_when_the_last_was_sent_or_has_had_its_time()
    {
        var time = new FakeTimeProvider();
        ClientMemory member = Create(16 * MiB, 4 * MiB, time);
        CallMemory[] calls = [.. Enumerable.Range(0, 3).Select(_ => member.Open(client: null, static () => { }).TryBeginCall(1)!)];
        await calls[0].MakeLargeAsync(static () => 0, CancellationToken.None);
        Task<int> second = calls[1].MakeLargeAsync(static () => 1, CancellationToken.None);
        Task<int> third = calls[2].MakeLargeAsync(static () => 2, CancellationToken.None);
        Assert.Equal(2, member.LargeResponses.Waiters);

        calls[0].Dispose();
        await second;
        time.Advance(LargeResponses.MaxSendTime - TimeSpan.FromTicks(1));
        Assert.Equal(1, member.LargeResponses.Waiters);
        time.Advance(TimeSpan.FromTicks(1));
        Assert.Equal(2, await third);
    }

    [Fact]
    public async Task A_call_that_waits_for_its_own_client_holds_up_no_large_response()
    {
        ConnectionMemory behind = Open();
        CallMemory[] calls = [Open().TryBeginCall(1)!, behind.TryBeginCall(1)!, Open().TryBeginCall(1)!];
        await calls[0].MakeLargeAsync(static () => 0, CancellationToken.None);
        Task<int> stalled = calls[1].MakeLargeAsync(static () => 1, CancellationToken.None);
        Task<int> other = calls[2].MakeLargeAsync(static () => 2, CancellationToken.None);
        behind.AddResponseBytes(3 * MiB);
        calls[0].Dispose();
        await other;
        calls[2].Dispose();
        await UntilAsync(() => behind.Waiters == 1);
        behind.AddResponseBytes(-3 * MiB);
        Assert.Equal(1, await stalled);
    }

    internal static ClientMemory Create(long memberBytes, long connectionBytes, TimeProvider? time = null) => new(
        new ClientLimits(memberBytes, connectionBytes), new LimitReport(new MetricRegistry(), new ServerLog(NullLogger.Instance)), time ?? TimeProvider.System);

    private ConnectionMemory Open() => _member.Open(client: null, static () => { });
}
