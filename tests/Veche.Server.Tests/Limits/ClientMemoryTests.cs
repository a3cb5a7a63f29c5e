using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Veche.Server.Limits;
using Veche.Server.Monitoring;
using Veche.Server.Options;

namespace Veche.Server.Tests.Limits;

public sealed class ClientMemoryTests
{
    private const int MiB = 1 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly ClientMemory _member;
    private long _stateBytes;

    public ClientMemoryTests() => _member = Create(192 * MiB, _time, () => _stateBytes);

    [Fact]
    public void The_shares_fit_the_container_for_any_settings()
    {
        var random = new Random(1);
        long Between(long min, long max) => (long)(min * Math.Pow((double)max / min, random.NextDouble()));
        for (int run = 0; run < 20_000; run++)
        {
            var defaults = new ServerOptions { HeapBytes = Between(96 * MiB, 1L << 37) };
            ServerOptions options = defaults with
            {
                MaxRequestBytes = (int)Between(1024, 64 * MiB),
                CacheBytes = run % 2 == 0 ? null : Between(MemoryBudget.MinCacheBytes, long.MaxValue >> random.Next(2, 34)),
                ClientMemoryBytes = run % 3 == 0 ? null : Between(MemoryBudget.MinTransitBytes, long.MaxValue >> random.Next(2, 34)),
            };
            var budget = new MemoryBudget(options);
            Assert.InRange(budget.Shares.Values.Sum(), 0, options.HeapBytes!.Value * 4 / 3);
            Assert.InRange(budget.Shares.Values.Min(), 0, budget.ClientBytes);
            Assert.InRange(budget.MaxRequestBytes, Math.Min(options.MaxRequestBytes, defaults.MaxRequestBytes), budget.MaxWholeResponseBytes);
            Assert.Empty(new MemoryBudget(defaults).Lowered);
        }
    }

    [Fact]
    public void A_setting_that_does_not_fit_is_lowered_and_named() => Assert.Equal(
        [("--max-request-bytes", 64 * MiB, 12 * MiB), ("--veche-client-memory-bytes", 1 << 30, 50 * MiB)],
        new MemoryBudget(new ServerOptions { HeapBytes = 192 * MiB, MaxRequestBytes = 64 * MiB, ClientMemoryBytes = 1 << 30 }).Lowered);

    [Theory]
    [InlineData("/v3lockpb.Lock/Unlock")]
    [InlineData("/etcdserverpb.Lease/LeaseKeepAlive")]
    [InlineData("/v3/lease/revoke")]
    [InlineData("/readyz/linearizable_read")]
    [InlineData("/health")]
    public void What_frees_memory_passes_when_all_other_calls_are_refused(string path)
    {
        Assert.InRange(Fill(Open, Precedence.Lasting), 6000, 7000);
        Assert.InRange(Fill(Open, Precedence.Brief), 100, 300);
        ConnectionMemory connection = Open();
        Assert.Equal(32, Fill(() => connection, CallMemory.PrecedenceOf(path)));
        Assert.Equal(0, _member.Report.Count(Limit.Eviction));
    }

    [Fact]
    public void A_greedy_client_is_refused_first_and_closed_only_when_modest_ones_need_its_memory()
    {
        ConnectionMemory greedy = Open();
        Assert.InRange(Fill(() => greedy, Precedence.Lasting), 6000, 7000);
        Assert.True(greedy.TryHold(MemoryCosts.KestrelCall, Precedence.Urgent) && Open().TryHold(MiB, Precedence.Lasting));
        Assert.Equal(0, _member.Report.Count(Limit.Eviction));
        Assert.InRange(Fill(Open, Precedence.Lasting), 6000, 7000);
        Assert.Equal(0, greedy.HeldBytes);
    }

    [Fact]
    public void Idle_clients_leave_memory_for_a_large_request_and_its_response()
    {
        Fill(Open, Precedence.Lasting);
        CallMemory call = Begin();
        Assert.True(call.ReserveRequestAsync(MiB, default).IsCompletedSuccessfully && call.TryHoldRequest(MiB) && call.TryReserveResponse(MiB));
    }

    [Fact]
    public void Leases_of_other_members_displace_connections()
    {
        Fill(Open, Precedence.Lasting);
        _stateBytes = 1L << 30;
        Assert.True(Open().TryHold(1));
        Assert.InRange(_member.HeldBytes, 10 * MiB, 18 * MiB);
    }

    [Fact]
    public async Task A_call_stays_charged_until_its_stream_and_its_handler_have_ended()
    {
        CallMemory call = Begin();
        Assert.True(call.TryShare() && call.TryHoldRequest(MiB) && call.TryAddUnmeasured(16 * MiB));
        await call.ReserveRequestAsync(MiB, default);
        call.SetResponseBytes(700);
        call.Dispose();
        Assert.Equal(1, call.Connection.Calls);
        call.Dispose();
        Assert.True(call.TryHoldRequest(2 * MiB));
        Assert.Equal((0, 0, 0, false), (_member.HeldBytes, _member.TransitBytes, call.Connection.Calls, call.TryShare()));
        Assert.Equal((true, false), (_member.TryAddUnmeasured(16 * MiB), _member.TryAddUnmeasured(MiB)));
    }

    [Fact]
    public async Task The_accounts_return_to_zero_however_calls_end()
    {
        var random = new Random(1);
        using var ended = new CancellationTokenSource();
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ConnectionMemory[] connections = [.. Enumerable.Range(0, 50).Select(_ => _member.Open(client: null, static () => { }, MemoryCosts.Tls))];
        Task[] calls = [.. Enumerable.Range(0, 3000).Select(i => CallAsync(connections[i % 50].TryBeginCall(100)!, 1 << random.Next(21), random.Next(MiB)))];
        Assert.NotEqual(0, _member.Requests.Waiters * _member.Responses.Waiters);
        Array.ForEach(connections[..5], static connection => connection.Evict());
        released.SetResult();
        await calls[1549];
        await ended.CancelAsync();
        await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.DoesNotContain(calls, static call => call.IsFaulted);
        Assert.Equal((0, 0, 0), (_member.HeldBytes, _member.TransitBytes, connections.Sum(static one => one.Requests.Bytes + one.Responses.Bytes)));
        Array.ForEach(connections, static connection => connection.Dispose());
        Assert.Equal(0, _member.TlsBytes);

        async Task CallAsync(CallMemory call, int requestBytes, int responseBytes)
        {
            using (call)
            {
                await call.ReserveRequestAsync(requestBytes, ended.Token);
                await call.ReserveResponseAsync(responseBytes, ended.Token);
                await released.Task;
            }
        }
    }

    [Fact]
    public void Responses_that_exceed_all_memory_close_the_largest_connection()
    {
        Open().Add(0, unreadBytes: MiB);
        Open().Add(0, unreadBytes: 100 * MiB);
        Assert.Equal((MiB, 1), (_member.TransitBytes, _member.Report.Count(Limit.Eviction)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_crowd_waits_in_order_and_holds_up_no_demand_of_another_size(bool sends)
    {
        Task ReserveAsync(CallMemory call, int bytes) => sends ? call.ReserveRequestAsync(bytes, default) : call.ReserveResponseAsync(bytes, default);
        CallMemory[] calls = [.. Enumerable.Range(0, 100).Select(_ => Begin())];
        Task[] reserved = [.. calls.Select(call => ReserveAsync(call, MiB))];
        Assert.Equal(35, reserved.Count(static wait => wait.IsCompleted));
        for (int round = 0; round < 100; round++)
        {
            using CallMemory other = Begin();
            Assert.True(ReserveAsync(other, round % 2 == 0 ? 300_000 : 3 * MiB).IsCompletedSuccessfully);
        }

        foreach ((CallMemory call, Task wait) in calls.Zip(reserved))
        {
            await wait;
            call.Dispose();
        }

        Assert.Equal((0, 0), (_member.TransitBytes, _member.Report.Count(Limit.Eviction)));
    }

    [Fact]
    public async Task A_client_that_reads_nothing_is_closed_only_while_others_wait_and_a_slow_one_is_not()
    {
        ConnectionMemory stalled = Open(), slow = Open();
        stalled.Add(0, unreadBytes: 20 * MiB);
        slow.Add(0, unreadBytes: 30 * MiB);
        _time.Advance(10 * ClientMemory.MaxStall);
        Task waiting = Begin().ReserveResponseAsync(MiB, CancellationToken.None);
        for (int checks = 0; checks < 5; checks++)
        {
            Assert.Equal(1, _member.Responses.Waiters);
            slow.Add(0, unreadBytes: -1);
            _time.Advance(ClientMemory.MaxStall / 4);
        }

        Assert.Equal((false, true), (stalled.UnreadBytes > 0, slow.UnreadBytes > 0));
        await waiting;
    }

    [Fact]
    public async Task A_client_that_stops_sending_is_closed_while_others_wait_and_one_that_has_sent_all_is_not()
    {
        CallMemory[] calls = [Begin(), Begin(), Begin()];
        await Task.WhenAll(calls.Select(static call => call.ReserveRequestAsync(10 * MiB, default)));
        calls[0].Arrived(1, isWhole: true);
        Task waiting = Begin().ReserveRequestAsync(10 * MiB, default);
        for (int checks = 0; checks < 21; checks++)
        {
            calls[1].Arrived(2000, isWhole: false);
            calls[2].Arrived(1, isWhole: false);
            _time.Advance(ClientMemory.MaxStall / 4);
        }

        Assert.Equal([true, true, false], calls.Select(static call => call.Connection.HeldBytes > 0));
        calls[2].Dispose();
        await waiting;
    }

    [Fact]
    public void While_memory_is_scarce_a_connection_gets_one_large_response_at_a_time()
    {
        CallMemory call = Begin();
        call.Connection.Add(0, unreadBytes: 200_000);
        Assert.True(call.TryReserveResponse(1) && Begin().TryReserveResponse(25 * MiB));
        Assert.Equal((false, true, true), (call.TryReserveResponse(1), call.Connection.TakesSmallResponses, Begin().TryReserveResponse(1)));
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
        ClientMemory member = Create(192 * MiB, time);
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
        behind.Add(0, unreadBytes: 6 * MiB);
        calls[0].Dispose();
        await other;
        calls[2].Dispose();
        await UntilAsync(() => behind.Responses.Waiters == 1);
        behind.Add(0, unreadBytes: -6 * MiB);
        Assert.Equal(1, await stalled);
    }

    internal static ClientMemory Create(long heapBytes, TimeProvider time, Func<long>? stateBytes = null) => new(
        new MemoryBudget(new ServerOptions { HeapBytes = heapBytes }),
        stateBytes ?? (static () => 0),
        new LimitReport(new MetricRegistry(), new ServerLog(NullLogger.Instance)),
        time);

    /// <summary>Begins calls until one is refused, and returns how many were not.</summary>
    private static int Fill(Func<ConnectionMemory> connection, Precedence precedence) =>
        Enumerable.Range(0, 100_000).TakeWhile(_ => connection().TryBeginCall(MemoryCosts.KestrelCall, precedence) is not null).Count();

    private CallMemory Begin() => Open().TryBeginCall(1000)!;

    private ConnectionMemory Open() => _member.Open(client: null, static () => { });
}
