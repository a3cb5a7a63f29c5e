using Microsoft.Extensions.Logging.Abstractions;
using Veche.Server.Limits;
using Veche.Server.Monitoring;
using Veche.Server.Options;

namespace Veche.Server.Tests.Limits;

public sealed class ClientMemoryTests
{
    private const int MiB = 1 << 20;

    private readonly ClientMemory _member;
    private long _stateBytes;

    public ClientMemoryTests() => _member = Create(new() { HeapBytes = 192 * MiB }, () => _stateBytes);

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
            long[] shares = [.. Enum.GetValues<Share>().Select(share => budget[share])];
            Assert.InRange(shares.Sum(), 0, options.HeapBytes!.Value * 4 / 3);
            Assert.InRange(shares.Min(), 0, budget[Share.Clients]);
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
        Assert.True(call.ReserveRequestAsync(MiB, default).AsTask().IsCompletedSuccessfully && call.TryReserveResponse(MiB));
    }

    [Fact]
    public void Leases_of_other_members_displace_connections()
    {
        Fill(Open, Precedence.Lasting);
        _stateBytes = _member.Budget.StateBytes;
        Assert.True(Open().TryHold(1));
        Assert.InRange(_member.HeldBytes, 10 * MiB, 18 * MiB);
    }

    [Fact]
    public async Task A_call_stays_charged_until_its_stream_and_its_handler_have_ended()
    {
        CallMemory call = Begin();
        Assert.True(call.TryShare() && call.TryHoldRequest(MiB) && call.TryReserveResponse(700));
        await call.ReserveRequestAsync(MiB, default);
        call.Body.Receive(new byte[100_000], isLast: false);
        call.Dispose();
        Assert.Equal(1, call.Connection.Calls);
        call.Dispose();
        Assert.Equal((0, 0, 0, false), (_member.HeldBytes, _member.TransitBytes, call.Connection.Calls, call.TryShare()));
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
        Assert.DoesNotContain(calls, static call => call.Exception?.InnerException is not (null or Grpc.Core.RpcException));
        Assert.Equal((0, 0, 0), (_member.HeldBytes, _member.TransitBytes, connections.Sum(static one => one.Requests.Bytes + one.Responses.Bytes)));
        Array.ForEach(connections, static connection => connection.Dispose());
        Assert.Equal(0, _member.TlsBytes);

        async Task CallAsync(CallMemory call, int requestBytes, int responseBytes)
        {
            using (call)
            {
                await call.ReserveRequestAsync(requestBytes, ended.Token);
                await (responseBytes % 8 == 0 && requestBytes < 100_000 ? call.ReserveResponseAsync(responseBytes, ended.Token) : Task.CompletedTask);
                await released.Task;
            }
        }
    }

    [Fact]
    public void Responses_that_exceed_all_memory_close_the_largest_connection()
    {
        Open().Add(0, bufferedBytes: MiB);
        Open().Add(0, bufferedBytes: 100 * MiB);
        Assert.Equal((MiB, 1), (_member.TransitBytes, _member.Report.Count(Limit.Eviction)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_crowd_waits_in_order_and_holds_up_no_demand_of_another_size(bool sends)
    {
        Task ReserveAsync(CallMemory call, int bytes) => sends ? call.ReserveRequestAsync(bytes, default).AsTask() : call.ReserveResponseAsync(bytes, default);
        CallMemory[] calls = [.. Enumerable.Range(0, 100).Select(_ => Begin())];
        Task[] reserved = [.. calls.Select(call => ReserveAsync(call, MiB))];
        Assert.Equal(11, reserved.Count(static wait => wait.IsCompleted));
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
    public async Task A_call_gives_its_reservations_back_before_it_waits_for_its_client()
    {
        CallMemory call = Begin();
        call.Flush = static token => Task.Delay(Timeout.Infinite, token);
        await call.ReserveRequestAsync(MiB, default);
        await call.MakeAsync(bytes: null, static () => 0, default);
        Assert.False(call.SendAsync(default).IsCompleted);
        Assert.Equal(0, _member.TransitBytes);
        Assert.InRange(_member.HeldBytes, 2 * MiB, 3 * MiB);
    }

    [Fact]
    public async Task Requests_that_are_kept_for_a_client_that_does_not_read_stay_within_the_share()
    {
        ConnectionMemory connection = Open();
        CallMemory[] calls = [.. Enumerable.Range(0, 500).Select(_ => connection.TryBeginCall(MemoryCosts.DirectCall)!)];
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(async () =>
        {
            foreach (CallMemory call in calls)
            {
                await call.ReserveRequestAsync(MiB, default);
                call.EndWork(keepsRequest: true);
            }
        });
        Assert.InRange(_member.HeldBytes, 50 * MiB, _member.MaxHeldBytes);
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
    public async Task A_large_response_is_made_when_the_last_one_is_spooled()
    {
        CallMemory[] calls = [Begin(), Begin()];
        await calls[0].MakeAsync(bytes: null, static () => 0, default);
        Task<int> second = calls[1].MakeAsync(bytes: null, static () => 1, default).AsTask();
        Assert.Equal(1, _member.LargeResponses.Waiters);
        calls[0].EndResponse();
        Assert.Equal(1, await second);
    }

    [Fact]
    public async Task A_connection_that_is_behind_holds_up_only_its_own_large_responses()
    {
        CallMemory behind = Begin();
        behind.Connection.Add(0, bufferedBytes: 6 * MiB);
        Assert.True(behind.TryReserveResponse(MiB), "a stream that is behind does not count");
        behind.Connection.SetBlocked(true);
        Task waiting = behind.ReserveResponseAsync(MiB, default);
        Assert.Equal((false, 0, true), (waiting.IsCompleted, _member.Responses.Bytes, Begin().TryReserveResponse(MiB)));
        behind.Connection.SetBlocked(false);
        await waiting;
    }

    internal static ClientMemory Create(ServerOptions options, Func<long>? stateBytes = null, Func<long>? freeBytes = null) => new(
        new MemoryBudget(options),
        stateBytes ?? (static () => 0),
        new LimitReport(new MetricRegistry(), new ServerLog(NullLogger.Instance)),
        new ScratchSpace(options, freeBytes));

    /// <summary>Begins calls until one is refused, and returns how many were not.</summary>
    private static int Fill(Func<ConnectionMemory> connection, Precedence precedence) =>
        Enumerable.Range(0, 100_000).TakeWhile(_ => connection().TryBeginCall(MemoryCosts.KestrelCall, precedence) is not null).Count();

    private CallMemory Begin() => Open().TryBeginCall(1000)!;

    private ConnectionMemory Open() => _member.Open(client: null, static () => { });
}
