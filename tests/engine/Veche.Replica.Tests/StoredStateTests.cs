using Veche.Log;
using Veche.Raft;

namespace Veche.Replica.Tests;

/// <summary>A member that starts finds a log from 5 to 9, perhaps a state, and perhaps snapshots.</summary>
public sealed class StoredStateTests : IDisposable
{
    private static readonly LogIdentity Identity = new(1, new MemberId(1));
    private static readonly Configuration Alone = Configuration.Of([new MemberId(1)]);
    private readonly MemoryDisk _disk = new();
    private readonly SnapshotStore _snapshots;
    private readonly WriteAheadLog _log;

    public StoredStateTests()
    {
        _snapshots = SnapshotStore.Open(_disk, Identity);
        _log = WriteAheadLog.Open(_disk, new LogOptions { Identity = Identity, InitialBase = new SnapshotPoint(At(5), Alone) }).Log;
        _log.Write(new LogWrite
        {
            WriteId = 1,
            Entries = [.. Enumerable.Range(6, 4).Select(static index => new Entry(index, 1, EntryKind.Command, new byte[1]))]
        });
        _log.Sync();
    }

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(5)]
    [InlineData(9)]
    public void A_durable_state_within_the_log_stays(long applied)
    {
        Save(At(7));
        var state = new State(applied, isDurable: true);
        Assert.Equal((StateAtStart.Kept, applied), (Open(state), state.Applied.Index));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(4, true)]
    public void Otherwise_the_newest_snapshot_that_fits_the_log_takes_its_place(long applied, bool isDurable)
    {
        Save(At(5));
        Save(At(7));

        // One of another history, and one from beyond the end of the log.
        Save(new LogPosition(8, 2));
        Save(At(12));
        var state = new State(applied, isDurable);
        Assert.Equal((StateAtStart.Restored, 7L), (Open(state), state.Applied.Index));
    }

    [Fact]
    public void Without_a_snapshot_nothing_leads_from_an_older_state_to_the_log()
    {
        Save(At(12));
        Assert.Equal(StateAtStart.Gap, Open(new State(4, isDurable: true)));
    }

    [Fact]
    public void A_log_that_ends_before_the_state_has_lost_entries()
    {
        Save(At(7));
        var state = new State(10, isDurable: true);
        Assert.Equal((StateAtStart.LogTooShort, 10L), (Open(state), state.Applied.Index));
    }

    private static LogPosition At(long index) => new(index, 1);

    private StateAtStart Open(State state) => StoredState.Open(state, _log, _snapshots);

    private void Save(LogPosition position)
    {
        using SnapshotWriter writer = _snapshots.Begin(new SnapshotPoint(position, Alone));
        writer.Commit();
    }

    /// <summary>Knows only where it stands.</summary>
    private sealed class State(long applied, bool isDurable) : IStateMachine
    {
        public LogPosition Applied { get; private set; } = new(applied, applied == 0 ? 0 : 1);

        public bool IsDurable => isDurable;

        public long DurableIndex => isDurable ? Applied.Index : 0;

        public void Apply(ApplyBatch batch) => throw new NotSupportedException();

        public void Flush() => throw new NotSupportedException();

        public IStateImage Capture() => throw new NotSupportedException();

        public void Restore(Stream image, LogPosition applied) => Applied = applied;
    }
}
