using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;
using Veche.Replica.Start;
using static Veche.Hosting.Tests.GuardedTally;

namespace Veche.Hosting.Tests;

/// <summary>A newcomer asks through member 1, which knows no leader. The test decides what member 2 answers.</summary>
public sealed class RecordExchangeTests : IAsyncDisposable
{
    private readonly HostCluster _cluster = new(2);
    private readonly RecordedLog _lines = new();
    private readonly Lifetime _life = new(static _ => { });
    private readonly List<OpenedStorage> _storages = [];
    private readonly Peer _peer = new();

    private HostLog Log => new(_lines, new MemberId(1));

    [Fact]
    public async Task Only_an_admitted_member_with_a_trusted_state_answers_and_only_up_to_a_limit()
    {
        await using var alone = new HostCluster(1);
        ReplicaHost host = alone.Start(1);
        await alone.ElectAsync();
        await alone.SettleAsync(1);
        var code = new GuardedTally();
        (RecordExchange exchange, ReplayGuard guard) = Join(code, host);
        ApplyBatch batch = code.Run(EntryAt(1), EntryAt(2));
        guard.Applied(batch);
        byte[] Ask(byte[] request) => exchange.Answer(new MemberId(2), new MemoryStream(request));

        Assert.Empty(Ask([]));
        guard.Admit(Peer.Types);
        byte[] expected = [.. Numbers(1, 0, code.HashOfResult(batch.Entries[1], batch.ResultOf(1))), .. AppliedRecord.Encode(Peer.Types)];
        Assert.Equal(expected, Ask(Numbers(3, 1, 2, 1)));
        Assert.NotEmpty(Ask(new byte[1 << 20]));
        Assert.Empty(Ask(new byte[(1 << 20) + 16]));

        _cluster.Configure = static options => options with { StateIsLost = true };
        exchange = new RecordExchange(_cluster.Start(1), guard, Log, _life);
        await _cluster.SettleAsync(1);
        Assert.Empty(Ask([]));
    }

    [Fact]
    public async Task A_newcomer_is_admitted_when_it_has_reached_the_index_of_the_first_answer()
    {
        var code = new GuardedTally();
        (RecordExchange exchange, ReplayGuard guard) = Join(code, await ConnectAsync());
        await VerifyAsync(exchange, code.Run(EntryAt(1)), 2, 0);
        Assert.True(guard.IsNewcomer);
        await VerifyAsync(exchange, code.Run(EntryAt(2)), 9, 0);
        await VerifyAsync(exchange, code.Run(EntryAt(3)), 9, AppliedRecord.Skipped);
        Assert.Equal(Peer.Types, guard.ActiveTypes());
        Assert.Equal(Numbers(2, 1), _peer.LastRequest);
    }

    [Fact]
    public async Task Another_result_stops_a_newcomer_unless_it_has_missed_a_skip_before()
    {
        ReplicaHost host = await ConnectAsync();
        (bool, bool, bool, bool)[] cases = [(true, true, false, false), (false, true, false, true), (true, false, false, true), (true, true, true, true)];
        foreach ((bool rollsBack, bool isSkippedThere, bool isSkippedHere, bool stops) in cases)
        {
            var code = new GuardedTally { RollsBack = rollsBack };
            RecordExchange exchange = Join(code, host).Exchange;
            ApplyBatch batch = code.Run(EntryAt(1), EntryAt(2));
            if (isSkippedHere)
            {
                batch.Skip(0, cause: null);
            }

            ulong[] answer = [9, isSkippedThere ? AppliedRecord.Skipped : 0, code.HashOfResult(batch.Entries[1], batch.ResultOf(1)) ^ 1];
            Exception? thrown = await Record.ExceptionAsync(() => VerifyAsync(exchange, batch, answer));
            Assert.Equal(stops ? typeof(InvalidDataException) : null, thrown?.GetType());
        }
    }

    [Fact]
    public async Task A_change_of_code_stops_a_newcomer_once_it_has_caught_up()
    {
        var code = new GuardedTally();
        RecordExchange exchange = Join(code, await ConnectAsync()).Exchange;
        _peer.NextTypes = new() { ["count.Amount"] = "String" };
        await VerifyAsync(exchange, code.Run(EntryAt(1, code.Activation([code.Own]))), 2, 0);
        await Assert.ThrowsAsync<InvalidDataException>(() => VerifyAsync(exchange, code.Run(EntryAt(2)), 2, 0));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_any_record_a_newcomer_is_admitted_with_a_warning_unless_it_is_stopping(bool isStopping)
    {
        (RecordExchange exchange, ReplayGuard guard) = Join(new GuardedTally(), await ConnectAsync());
        _peer.WhileAsked = isStopping ? () => _life.TryStopAsync().AsTask().Wait() : null;
        await VerifyAsync(exchange, new ApplyBatch());
        Assert.Equal((isStopping, !isStopping), (guard.IsNewcomer, _lines.Warnings.Any()));
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _storages.ForEach(static storage => storage.Dispose());
        _life.Dispose();
    }

    private static byte[] Numbers(params ulong[] numbers) => [.. numbers.SelectMany(static number => BitConverter.GetBytes(number))];

    private async Task<ReplicaHost> ConnectAsync()
    {
        _cluster.Configure = options => options with { Calls = [_peer.ToPeerCall()] };
        ReplicaHost first = _cluster.Start(1);
        ReplicaHost second = _cluster.Start(2);
        await UntilAsync(() => first.IsConnected(second.Id) && second.IsConnected(first.Id));
        return first;
    }

    private (RecordExchange Exchange, ReplayGuard Guard) Join(GuardedTally code, ReplicaHost host)
    {
        _storages.Add(OpenedStorage.Open(ReplayGuardTests.Options with { MemoryDisk = new MemoryDisk(), Join = true }, code, Log));
        ReplayGuard guard = _storages[^1].Member.Replay!;
        return (new RecordExchange(host, guard, Log, _life), guard);
    }

    /// <summary>The answer is the peer's applied index and its hashes, or nothing. The call blocks, so it gets a thread of its own.</summary>
    private Task VerifyAsync(RecordExchange exchange, ApplyBatch batch, params ulong[] answer)
    {
        _peer.NextAnswer = answer is [] ? [] : [.. Numbers(answer), .. AppliedRecord.Encode(_peer.NextTypes)];
        return Task.Factory.StartNew(() => exchange.Verify(batch), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private sealed class Peer : IEngineCalls
    {
        public static Dictionary<string, string> Types => new() { ["count.Amount"] = "Int64" };

        public ReadOnlySpan<byte> Magic => "\0veche.record.1\0"u8;

        public Dictionary<string, string> NextTypes { get; set; } = Types;

        public byte[] NextAnswer { get; set; } = [];

        public byte[] LastRequest { get; private set; } = [];

        public Action? WhileAsked { get; set; }

        public byte[] Answer(MemberId from, Stream request)
        {
            LastRequest = new byte[request.Length];
            request.ReadExactly(LastRequest);
            WhileAsked?.Invoke();
            return NextAnswer;
        }
    }
}
