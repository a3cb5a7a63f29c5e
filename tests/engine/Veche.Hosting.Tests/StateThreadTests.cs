using System.Collections.Concurrent;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>Applying, saving, sending and installing a state, with the test in the replica's place.</summary>
public sealed class StateThreadTests : IAsyncDisposable
{
    private readonly HostParts _parts = new(static options => options with { ElectionTimeoutMs = 10 });
    private readonly ConcurrentQueue<string> _distrusted = [];
    private readonly StateThread _thread;
    private readonly StateSaver _saver;

    public StateThreadTests()
    {
        _thread = _parts.StartStateThread(_distrusted.Enqueue);
        _saver = new(State, _thread, _parts.Space.State, _parts.Storage.Snapshots, _parts.Storage.Log, _parts.Loop, _parts.Metrics, _parts.Log, _parts.Life);
    }

    private ScriptedState State => _parts.State;

    public async ValueTask DisposeAsync()
    {
        await _parts.DisposeAsync();
        await _thread.DisposeAsync();
    }

    [Fact]
    public async Task Each_caller_gets_its_own_result_and_a_capture_has_the_position_and_members_of_all_work_before_it()
    {
        var random = new Random(1);
        SnapshotPoint expected = PointAt(0);
        for (int batch = 1; batch <= 40; batch++)
        {
            List<Entry> entries = [];
            List<(long Index, Task<object?> Answer)> callers = [];
            long copied = expected.Position.Index + random.Next(3);
            for (int left = random.Next(1, 5); left > 0; left--)
            {
                Entry entry = CommandAt(expected.Position.Index + 1);
                expected = expected with { Position = entry.Position };
                if (random.Next(3) == 0)
                {
                    expected = expected with { Configuration = Voters(random.Next(1, 6)) };
                    entry = entry with { Kind = EntryKind.Configuration, Data = ConfigurationEntry.Encode(expected.Configuration) };
                }
                else if (random.Next(3) > 0)
                {
                    callers.Add((entry.Index, AwaitCommand(entry.Index)));
                }

                entries.Add(entry);
            }

            _thread.Apply(entries, copied);
            Assert.Equal(expected, await PointAsync());
            Assert.Equal((expected.Position.Index, batch, false), (_thread.AppliedIndex, _parts.Metrics.ApplySeconds.Count, _parts.Commands.AnyWaiting));
            Assert.Equal(expected.Position, (await _parts.NextAsync<ReplicaInput.Applied>()).Through);
            foreach ((long index, Task<object?> answer) in callers)
            {
                Assert.Equal(new ProposalOutcome(true, false, index) { Index = index, IsCopied = index <= copied }, await answer);
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reaching_a_term_fails_the_commands_of_earlier_leaders_and_no_others(bool isInstalled)
    {
        for (int term = 2; term <= 4; term++)
        {
            _ = AwaitCommand(term + 50);
            _parts.Commands.Observe(new ReplicaOutput { Dispatched = { (term + 150, term) } }, knowsLeader: true);
        }

        await InstallAsync(PointAt(20));
        for (int term = 2; term <= 4; term++)
        {
            await (isInstalled ? InstallAsync(PointAt(19 + term, term)) : ApplyAsync(CommandAt(19 + term, term)));
            Assert.Equal((false, true), (_parts.Commands.Contains(term + 149), _parts.Commands.Contains(term + 150)));
        }
    }

    [Theory]
    [InlineData(nameof(IStateMachine.Apply))]
    [InlineData(nameof(IStateMachine.Tidy))]
    [InlineData(nameof(IStateMachine.Capture))]
    public async Task A_state_that_says_it_is_damaged_is_reported_once_and_left_alone_until_it_is_replaced(string method)
    {
        State.Fail(method, new StateDamagedException("a bad block"));
        State.SlicesToTidy = method == nameof(IStateMachine.Tidy) ? 1 : 0;
        _thread.Apply([CommandAt(1)], 0);
        await Record.ExceptionAsync(PointAsync);
        await UntilAsync(() => !_distrusted.IsEmpty);
        ConcurrentQueue<string> called = [];
        (State.Before, State.SlicesToTidy) = (called.Enqueue, 3);
        await Assert.ThrowsAsync<StateDamagedException>(() => ApplyAsync(CommandAt(2)));
        await Assert.ThrowsAsync<StateDamagedException>(PointAsync);
        Assert.Empty(called);

        await InstallAsync(PointAt(5));
        Assert.Equal(PointAt(6), await ApplyAsync(CommandAt(6)));
        await UntilAsync(() => !State.NeedsTidying);
        Assert.Equal(["a bad block"], _distrusted);
    }

    [Fact]
    public async Task An_installed_state_may_be_behind_the_old_one_and_only_older_snapshots_are_deleted()
    {
        await ApplyAsync(Enumerable.Range(1, 8).Select(static index => CommandAt(index)));
        _parts.KeepSnapshot(PointAt(4));
        _parts.KeepSnapshot(PointAt(6));
        State.Before = method => Assert.Equal(method == nameof(State.Restore) ? 1 : 0, _parts.Metrics.SnapshotsBeingInstalled);
        SnapshotPoint point = PointAt(5, term: 2, voters: 4);
        Assert.Equal(point, await InstallAsync(point));
        Assert.Equal(point, (await _parts.NextAsync<ReplicaInput.Installed>()).Point);
        Assert.Equal((5, 7, 1), (_thread.AppliedIndex, (int)State.Content.Single(), _parts.TimesLogged("now that of index 5")));
        Assert.Equal([5, 6], _parts.SnapshotIndexes());
    }

    [Theory]
    [InlineData(nameof(IStateMachine.Apply))]
    [InlineData(nameof(IStateMachine.Restore))]
    public async Task Work_behind_a_write_that_never_found_space_is_not_done(string method)
    {
        _parts.KeepSnapshot(PointAt(1));
        _parts.KeepSnapshot(PointAt(5));
        State.Before = _ =>
        {
            // From the thread itself, so that it takes all of this at once.
            State.Fail(method, new StateFullException("full"));
            _thread.Apply([CommandAt(1)], 0);
            _thread.Install(PointAt(5));
            _thread.Apply([CommandAt(6)], 0);
        };
        await PointAsync();
        await UntilAsync(() => !_parts.Space.HasRoom);
        await _parts.Life.TryStopAsync();
        await _thread.DisposeAsync();
        long applied = method == nameof(State.Apply) ? 0 : 1;
        Assert.Equal((applied, applied, null), (State.Applied.Index, _thread.AppliedIndex, _parts.Life.Failure));
        Assert.Equal([1, 5], _parts.SnapshotIndexes());
    }

    [Fact]
    public async Task A_capture_whose_caller_has_given_up_is_released()
    {
        using var cancel = new CancellationTokenSource();
        using var givenUp = new ManualResetEventSlim();
        State.Before = _ => givenUp.Wait();
        Task capture = _thread.CaptureAsync(forWitness: false, cancel.Token);
        Assert.True((await _parts.NextAsync<ReplicaInput.Capturing>()).IsUnderWay);
        await cancel.CancelAsync();
        givenUp.Set();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => capture);
        Assert.False((await _parts.NextAsync<ReplicaInput.Capturing>()).IsUnderWay);
        Assert.Equal(0, State.OpenImages);
    }

    [Theory]
    [InlineData(false, 3, new long[] { 6, 9 })]
    [InlineData(true, 3, new long[] { 3, 5, 9 })]
    [InlineData(true, 10, new long[] { 9 })]
    public async Task A_save_answers_all_its_requests_and_deletes_only_snapshots_that_no_start_can_need(bool isDurable, long logBase, long[] kept)
    {
        State.IsDurable = isDurable;
        _parts.Append(Enumerable.Range(1, 12).Select(static index => CommandAt(index)));
        _parts.Storage.Log.Compact(new LogPosition(logBase, 1), Voters(3));
        await ApplyAsync(Enumerable.Range(1, 6).Select(static index => CommandAt(index)));
        Array.ForEach([2, 3, 5, 9], index => _parts.KeepSnapshot(PointAt(index)));
        Task<long[]> requests = Task.WhenAll(_saver.RequestAsync(default), _saver.RequestAsync(default));
        await _parts.NextAsync<ReplicaInput.SaveWanted>();
        _saver.Begin();
        Assert.Equal(new ReplicaInput.StateSaved(6) { SnapshotBytes = isDurable ? 0 : 3 }, await _parts.NextAsync<ReplicaInput.StateSaved>());
        Assert.Equal(kept, _parts.SnapshotIndexes());
        Assert.Equal((1, 1, 0), (_parts.Metrics.SaveSeconds.Count, _parts.TimesLogged("up to index 6"), State.OpenImages));
        Assert.All(await requests, static index => Assert.Equal(6, index));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failed_save_frees_no_log_and_stops_the_member_unless_the_disk_was_at_fault(bool isOfDisk)
    {
        await ApplyAsync(CommandAt(1));
        State.Fail(nameof(State.Capture), isOfDisk ? new IOException("why") : new FormatException("why"));
        Task request = _saver.RequestAsync(default);
        _saver.Begin();
        Assert.Equal(0, (await _parts.NextAsync<ReplicaInput.StateSaved>()).DurableIndex);
        Assert.Equal((isOfDisk, isOfDisk), (_parts.Life.Failure is null, _parts.TimesLogged("tried again: why") == 1));
        await Assert.ThrowsAsync(isOfDisk ? typeof(IOException) : typeof(RefusedException), () => request);
        Assert.Empty(_distrusted);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task A_snapshot_is_kept_only_by_the_kind_of_member_that_it_is_for_and_both_sides_report_it(bool forWitness, bool isWitness)
    {
        await using var receiver = new HostParts();
        using SnapshotExchange receiving = ExchangeOf(receiver, isWitness);
        await InstallAsync(PointAt(5, term: 2));
        State.Content = [8, 9];
        Assert.Equal(new ReplicaInput.SnapshotSent(Two, forWitness == isWitness, 5), await SendAsync(receiving, forWitness));
        if (forWitness != isWitness)
        {
            Assert.IsType<InvariantBrokenException>(receiver.Life.Failure);
            Assert.Empty(receiver.SnapshotIndexes());
            return;
        }

        Assert.Equal(new ReplicaInput.SnapshotReceived(One, 3, PointAt(5, term: 2)), await receiver.NextAsync<ReplicaInput.SnapshotReceived>());
        using var kept = new BinaryReader(receiver.Storage.Snapshots.OpenRead(new LogPosition(5, 2)));
        Assert.Equal(forWitness ? [8] : [8, 9], kept.ReadBytes(10));
        Assert.All(Transfers(receiver), static side => Assert.Equal((0, 1, 0, 1), (side.InFlight, side.Succeeded, side.Failed, side.Seconds.Count)));
        Assert.Equal((2, 1), (_parts.TimesLogged("at index 5 to member 2"), receiver.TimesLogged("at index 5 from member 1")));
    }

    [Fact]
    public async Task A_large_snapshot_does_not_use_the_disks_reserve_and_a_small_one_may()
    {
        await using var receiver = new HostParts();
        receiver.Disk.FreeBytes = 60 << 20;
        using SnapshotExchange first = ExchangeOf(receiver), second = ExchangeOf(receiver);
        await InstallAsync(PointAt(5));
        State.Content = new byte[(8 << 20) + 1];
        Assert.False((await SendAsync(first)).Delivered);
        Assert.Empty(receiver.SnapshotIndexes());
        Assert.All(Transfers(receiver), static side => Assert.Equal((0, 0, 1, 0), (side.InFlight, side.Succeeded, side.Failed, side.Seconds.Count)));
        Assert.Equal((1, 1), (_parts.TimesLogged("to member 2 failed"), receiver.TimesLogged("from member 1 was not received: it does not fit")));
        State.Content = [1];
        Assert.True((await SendAsync(second)).Delivered);
    }

    [Fact]
    public async Task Declined_snapshots_of_a_durable_state_are_deleted_before_the_sender_is_answered()
    {
        await using var receiver = new HostParts();
        receiver.State.IsDurable = true;
        Array.ForEach([2, 3], index => receiver.KeepSnapshot(PointAt(index)));
        using SnapshotExchange receiving = ExchangeOf(receiver);
        receiving.NoteDeclined([new LogPosition(2, 1), new LogPosition(5, 1)]);
        await InstallAsync(PointAt(5));
        await SendAsync(receiving);
        Assert.Equal([3], receiver.SnapshotIndexes());

        // It has stopped receiving.
        await receiving.ReceiveAsync(One, forWitness: false, Stream.Null, default);
        Assert.Equal(0, receiver.Metrics.OfPeer(One).SnapshotsReceived.Failed);
    }

    private TransferMetrics[] Transfers(HostParts receiver) => [_parts.Metrics.OfPeer(Two).SnapshotsSent, receiver.Metrics.OfPeer(One).SnapshotsReceived];

    private SnapshotExchange ExchangeOf(HostParts at, bool isWitness = false) =>
        new(at.Options with { IsWitness = isWitness }, at.State, _thread, at.Storage.Snapshots, at.Links, at.Dialer, at.Loop, at.Metrics, at.Log, at.Life)
        {
            Space = at.Space,
            TakeTurn = static () => Task.CompletedTask,
        };

    private async Task<ReplicaInput.SnapshotSent> SendAsync(SnapshotExchange receiving, bool forWitness = false)
    {
        await using var peer = new ListeningPeer(Two) { ReceiveSnapshot = (from, kind, stream) => receiving.ReceiveAsync(from, kind, stream, default) };
        _parts.Addresses.Set(Two, peer.Address);
        using SnapshotExchange sending = ExchangeOf(_parts);
        sending.BeginSend(new SnapshotSend(Two, Term: 3, forWitness));
        Assert.Equal(new ReplicaInput.SnapshotSending(Two, State.Applied.Index), await _parts.NextAsync<ReplicaInput.SnapshotSending>());
        ReplicaInput.SnapshotSent sent = await _parts.NextAsync<ReplicaInput.SnapshotSent>();
        await receiving.StopReceivingAsync();
        return sent;
    }

    private Task<object?> AwaitCommand(long index)
    {
        var waiter = CommandWaiter.Rent(new Submission(100 + index, long.MaxValue, CommandAt(index).Data), 0, new ProposalTerms(), isBrief: false, _parts.Metrics);
        _parts.Commands.Add(waiter);
        return waiter.Task.AsTask();
    }

    private Task<SnapshotPoint> ApplyAsync(params IEnumerable<Entry> entries)
    {
        _thread.Apply([.. entries], 0);
        return PointAsync();
    }

    private Task<SnapshotPoint> InstallAsync(SnapshotPoint point)
    {
        _parts.KeepSnapshot(point);
        _thread.Install(point);
        return PointAsync();
    }

    /// <summary>Also waits for all earlier work.</summary>
    private async Task<SnapshotPoint> PointAsync()
    {
        using CapturedState captured = await _thread.CaptureAsync();
        return captured.Point;
    }
}
