using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>Writing, reading and shortening the log, and the space for it, with the test in the replica's place.</summary>
public sealed class LogThreadTests : IAsyncDisposable, IRollbackKeeper
{
    private const long MinFree = 128 << 20;

    private readonly HostParts _parts = new();
    private readonly List<LogPosition> _kept = [];
    private readonly LogThread _thread;
    private Action _savingLineage = static () => { };
    private long _lastWrite;

    public LogThreadTests() => _thread = new LogThread(
        Wal, Space, new(_parts.Storage, _parts.Log), _ => _savingLineage(), this, _parts.Loop, _parts.Metrics, _parts.Life, new(_parts.Clock, _parts.Log));

    private WriteAheadLog Wal => _parts.Storage.Log;

    private DiskSpace Space => _parts.Space;

    private bool HasSpare => _parts.Disk.Exists("wal-spare");

    private long Hint => CommitHint.Read(_parts.Disk, _parts.Storage.Incarnation.Value, Wal);

    public async ValueTask DisposeAsync()
    {
        await _parts.Life.TryStopAsync();
        _thread.Dispose();
        await _parts.DisposeAsync();
    }

    void IRollbackKeeper.Keep(Rollback rollback, IReadOnlyList<Entry> entries)
    {
        Assert.NotEmpty(entries);
        _kept.AddRange(entries.Select(static entry => entry.Position));
    }

    [Fact]
    public async Task Writes_that_have_gathered_share_one_sync_and_are_durable_when_they_are_reported()
    {
        for (int round = 1; round <= 4; round++)
        {
            long first = Wal.Last.Index + 1;
            Gather(() => _thread.Write([WriteOf(CommandAt(first), CommandAt(first + 1)), WriteOf(CommandAt(first + 2))], [], leads: false));
            Assert.Equal(2 * round, await PersistedAsync());
            using WriteAheadLog after = WriteAheadLog.Open(_parts.Disk.Crash(static () => false), _parts.Storage.Settings.Log).Log;
            Assert.Equal((3 * round, 3 * round * CommandAt(1).SizeBytes), (after.Last.Index, _parts.Metrics.LogWrittenBytes));
            Assert.Equal((round, round), (_parts.Metrics.LogSyncSeconds.Count, _parts.Metrics.LogWriteSeconds.Count));
        }
    }

    [Theory]
    [InlineData(2, 0, new long[] { 2, 4, 5 })]
    [InlineData(5, 0, new long[] { 5 })]
    [InlineData(1, 2, new long[] { 4, 5 })]
    [InlineData(1, 5, new long[0])]
    public async Task Exactly_the_commands_that_are_rolled_back_are_kept_even_if_they_were_not_synced_yet(long first, long inSnapshot, long[] expected)
    {
        var rollback = new Rollback(2, first, 5, new LogPosition(inSnapshot, 1)) { Acknowledged = new HashSet<long>(), LedTerms = new HashSet<long>() };
        LogWrite old = WriteOf(CommandAt(1), CommandAt(2), new Entry(3, 1, EntryKind.NoOp, default), CommandAt(4), CommandAt(5));
        Gather(() => _thread.Write([old, WriteOf(CommandAt(first, term: 2)) with { KeepThrough = first - 1 }], [rollback], leads: false));
        await PersistedAsync();
        Assert.Equal(expected.Select(static index => new LogPosition(index, 1)), _kept);
    }

    [Fact]
    public async Task A_spare_segment_is_kept_ready_and_a_compaction_deletes_the_old_ones()
    {
        for (int index = 1; index <= 5; index++)
        {
            _thread.Write([WriteOf(CommandAt(index, bytes: 10_000))], [], leads: false);
            await PersistedAsync();
        }

        await UntilAsync(() =>
        {
            _thread.NoteApplied(1);
            return HasSpare;
        });
        IReadOnlyList<string> files = _parts.Disk.List();
        Gather(() =>
        {
            _thread.NoteApplied(5);
            _thread.Compact(PointAt(4));
        });
        await UntilAsync(() => files.Except(_parts.Disk.List()).Count() > 1);
        Assert.Equal((4, 5), (Wal.Base.Index, Hint));
    }

    [Fact]
    public async Task A_read_brings_its_range_up_to_its_size_and_damage_stops_the_member()
    {
        _parts.Append(Enumerable.Range(1, 9).Select(static index => CommandAt(index)));
        foreach ((long maxBytes, int count) in new[] { (1000, 4), (1, 1) })
        {
            _thread.BeginRead(new LogRead(3, 6, maxBytes, Two));
            Assert.Equal(Enumerable.Range(3, count), (await _parts.NextAsync<ReplicaInput.LogReadDone>()).Entries.Select(static entry => (int)entry.Index));
        }

        Damage(CommandAt(4));
        _thread.BeginRead(new LogRead(3, 6, 1000, Two));
        Assert.IsType<LogDamagedException>(await _parts.Failed);
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public async Task The_scrubber_begins_with_the_first_entry_that_the_log_still_has(long damaged, bool stops)
    {
        _parts.Append(Enumerable.Range(1, 9).Select(static index => CommandAt(index)));
        Wal.Compact(new LogPosition(3, 1), Voters(3));
        Wal.Verify(4, 150, out long bytes);
        Damage(CommandAt(damaged));
        new LogScrubber(Wal, bytesPerSecond: 0, _parts.Metrics, _parts.Life).Sweep();
        new LogScrubber(Wal, bytesPerSecond: 150, _parts.Metrics, _parts.Life).Sweep();
        await UntilAsync(() => _parts.Failed.IsCompleted || _parts.Metrics.ScrubbedBytes > 0);
        Assert.Equal((stops, stops ? 0 : bytes), (_parts.Failed.IsCompleted, _parts.Metrics.ScrubbedBytes));
    }

    [Fact]
    public void A_stop_notes_the_applied_index_unless_it_tells_nothing_or_the_member_has_failed()
    {
        _parts.Append([CommandAt(1), CommandAt(2)]);
        Array.ForEach([1L, 0, 3], _thread.NoteAppliedAtStop);
        _parts.Life.Fail(new IOException());
        _thread.NoteAppliedAtStop(2);
        Assert.Equal(1, Hint);
    }

    [Fact]
    public void A_hint_that_cannot_be_written_is_logged_once_until_one_is_written()
    {
        _parts.Append([CommandAt(1)]);
        foreach ((long freeBytes, int logged) in new[] { (0, 1), (0, 1), (1000, 1), (0, 2) })
        {
            _parts.Disk.Delete("commit-hint");
            _parts.Disk.FreeBytes = freeBytes;
            _thread.NoteAppliedAtStop(1);
            Assert.Equal(logged, _parts.TimesLogged("commit index was not written"));
        }
    }

    [Fact]
    public void Commands_are_refused_below_the_minimum_and_bulk_work_below_half_of_it()
    {
        var random = new Random(1);
        bool wasLow = false;
        foreach (long free in random.GetItems([(MinFree / 2) - 1, MinFree / 2, MinFree - 1, MinFree, 2 * MinFree], 60))
        {
            bool isLow = free < MinFree;
            Space.StateHasRoom = random.Next(4) > 0;
            _parts.Logged.Lines.Clear();
            Measure(free);
            Assert.Equal((!isLow && Space.StateHasRoom, isLow, free), (Space.HasRoom, Space.IsShort, _parts.Metrics.FreeDiskBytes));
            Assert.Equal(free < MinFree / 2, Record.Exception(Space.ThrowIfInReserve) is LogFullException);
            Assert.Equal((isLow && !wasLow, wasLow && !isLow), (_parts.TimesLogged("less than 128 MiB") == 1, _parts.TimesLogged("room again") == 1));
            wasLow = isLow;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_command_waits_for_space_or_the_stop_and_what_came_before_it_is_reported_meanwhile(bool stops)
    {
        Measure(1 << 20);
        LogWrite[] writes = [WriteOf(CommandAt(1, bytes: 1)), WriteOf(CommandAt(2)) with { HardState = null }];
        Gather(() => _thread.Write([.. writes], [], leads: false));
        Assert.Equal(1, await PersistedAsync());
        await UntilAsync(() => _parts.TimesLogged("no room for entries") > 0);
        if (stops)
        {
            await _parts.Life.TryStopAsync();
            _thread.Dispose();
            Assert.Equal((1, null), (Wal.Last.Index, _parts.Life.Failure));
            return;
        }

        Measure(2 * MinFree);
        Assert.Equal(2, await PersistedAsync());
        Assert.Equal((false, 1, 1), (Space.IsShort, _parts.TimesLogged("no room for entries"), _parts.TimesLogged("of the log again")));
        Assert.Equal(writes.Sum(static write => write.Entries[0].SizeBytes), _parts.Metrics.LogWrittenBytes);
    }

    [Fact]
    public async Task A_log_that_cannot_grow_refuses_commands_until_a_sweep_finds_space()
    {
        _parts.Append([CommandAt(1, bytes: 10_000)]);
        Wal.PrepareNextSegment();
        _parts.Disk.FreeBytes = 0;
        Space.ReleaseBallast();
        LogWrite write = WriteOf(CommandAt(2, bytes: 10_000));
        Space.Queued(write, leads: false);
        Assert.Equal((false, false), (Space.TryWrite(write), Space.HasRoom));
        Task<bool> waited = Task.Run(Space.WaitForRoom);
        await UntilAsync(() => Space.IsShort);
        Measure(2 * MinFree);
        Assert.Equal((true, true, true), (await waited, Space.HasRoom, Space.TryWrite(write)));
        Assert.True(Space.WaitForRoom());
    }

    [Fact]
    public void A_disk_that_fails_when_a_sweep_looks_for_space_stops_the_member()
    {
        _parts.Disk.FreeBytes = 0;
        Wal.PrepareNextSegment();
        _parts.Disk.SyncFailure = "broken";
        Measure(2 * MinFree);
        Assert.Equal("broken", _parts.Life.Failure?.Message);
    }

    [Fact]
    public async Task A_spare_segment_that_cannot_be_synced_stops_the_member()
    {
        Gather(() => _parts.Disk.SyncFailure = "broken");
        Assert.Equal("broken", (await _parts.Failed).Message);
    }

    [Fact]
    public void A_write_to_a_full_state_gets_the_logs_spare_segment_and_is_tried_until_it_succeeds()
    {
        Wal.PrepareNextSegment();
        _parts.Disk.FreeBytes = 0;
        List<(bool HasSpare, bool IsFull)> attempts = [];
        Assert.True(Space.State.TryRun(() =>
        {
            attempts.Add((HasSpare, Space.State.IsFull));
            _ = attempts.Count < 3 ? throw new StateFullException("quota") : 0;
        }));
        Assert.Equal([(true, false), (false, true), (false, true)], attempts);
        Assert.Equal((false, 1, 1), (Space.State.IsFull, _parts.TimesLogged("(quota)"), _parts.TimesLogged("has space again")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public async Task A_search_finds_a_command_exactly_in_the_range_that_it_reports(long dropped)
    {
        // Large enough that a search reads the log in pieces.
        _parts.Append(Enumerable.Range(1, 12).Select(static index => CommandAt(index, bytes: index is 6 or 7 ? 530_000 : 8)));
        Wal.Compact(Wal.PositionAt(dropped)!.Value, Voters(3));
        var host = new ScriptedHost();
        host.Status = host.Status with { FirstIndex = dropped + 1 };
        var finder = new CommandFinder(host, Wal, _parts.Life);
        foreach ((int index, int after) in from index in Enumerable.Range(3, 9) from after in new[] { 2, index - 1, index } select (index, after))
        {
            long first = Math.Max(after, dropped) + 1;
            CommandSearch search = await finder.FindAsync(new(One, 100 + index, after), default);
            Assert.Equal(new CommandSearch(index >= first && index <= 10 ? index : 0, first, 10), search);
        }

        Assert.Equal(0, (await finder.FindAsync(new(Two, 109, 8), default)).Index);
        Wal.Compact(new LogPosition(8, 1), Voters(3));
        Assert.Equal(new CommandSearch(0, SearchedFrom: 6, SearchedThrough: 5), await finder.FindAsync(new(One, 109, 4), default));
        await Assert.ThrowsAsync<OperationCanceledException>(() => finder.FindAsync(new(One, 109, 8), new CancellationToken(canceled: true)));
        await _parts.Life.TryStopAsync();
        Assert.Equal(RefusalReason.Stopping, await RefusalOfAsync(() => finder.FindAsync(new(One, 109, 8), default)));
    }

    private LogWrite WriteOf(params Entry[] entries) => new() { WriteId = ++_lastWrite, HardState = new HardState(9, One), Entries = entries };

    /// <summary>Posts work from the thread itself, which then takes all of it at once.</summary>
    private void Gather(Action post)
    {
        _savingLineage = post;
        _thread.Save(Lineage.Empty);
    }

    private async Task<long> PersistedAsync()
    {
        Task<ReplicaInput.Persisted> persisted = _parts.NextAsync<ReplicaInput.Persisted>();
        await Task.WhenAny(persisted, _parts.Failed);
        Assert.Null(_parts.Life.Failure);
        return (await persisted).WriteId;
    }

    private void Measure(long freeBytes)
    {
        _parts.Disk.FreeBytes = freeBytes;
        Space.Sweep();
    }

    private void Damage(Entry entry)
    {
        int OffsetIn(string name) => _parts.Disk.ReadAll(name).AsSpan().IndexOf(entry.Data.Span);
        string segment = _parts.Disk.List().Single(name => OffsetIn(name) >= 0);
        using IDiskFile file = _parts.Disk.Open(segment);
        file.Write(OffsetIn(segment), [0xFF]);
    }
}
