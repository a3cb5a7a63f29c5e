using System.Buffers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Pages.Tests;

/// <summary>The rules of the page store that the simulator's scenario <c>pages</c> does not reach.</summary>
public sealed class PageStoreTests : IWriteHost
{
    private static readonly WriterId Self = new(new MemberId(1), 7);
    private static readonly WriteContext Serving = new(NowNs: 0, PaceNs: 0, Term: 1, CanServe: true);

    private readonly MemoryDisk _disk = new(canCrash: true);
    private readonly Queue<ReadOnlyMemory<byte>> _sent = [];
    private PageStore _store;

    public PageStoreTests()
    {
        _store = new PageStore(_disk, minGarbagePages: 1);
        Apply(PageCommand.Request(Self));
    }

    [Fact]
    public void The_formats_do_not_change()
    {
        ReadOnlyMemory<byte> step = Write(1);
        Apply(step);
        _store.Flush();
        byte[][] stored = [PageCommand.Request(Self).ToArray(), step.ToArray(), PageCommand.Revoke(1, 2, 3).ToArray(), _disk.ReadAll(Checkpoint.Name), Image()];
        Assert.Equal(
            "D81C6F1D 4B21C2A6 27EE5BEC EF22B7E5 347CEDEA",
            string.Join(' ', stored.Select(static bytes => Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(bytes))[..8])));
        Assert.Throws<NotSupportedException>(() => Apply((byte[])[.. PageCommand.Magic, 2, 1]));
    }

    [Fact]
    public void A_patch_with_any_wrong_bit_commits_nothing()
    {
        // From the checksum on.
        for (int bit = 8 * 43; bit < 8 * Write(1).Length; bit++)
        {
            byte[] command = Write(1).ToArray();
            command[bit / 8] ^= (byte)(1 << (bit % 8));
            Apply(command);
            Assert.Equal((0, null), (_store.State.Length, _store.State.Holder));
            Apply(PageCommand.Request(Self));
        }
    }

    [Fact]
    public void Silence_in_an_earlier_term_revokes_no_turn()
    {
        Apply(PageCommand.Revoke(0, 0, term: 1), term: 2);
        Assert.Equal(Self, _store.State.Holder);
        Apply(PageCommand.Revoke(0, 0, term: 2), term: 2);
        Assert.Null(_store.State.Holder);
    }

    [Fact]
    public void A_full_disk_changes_nothing_and_the_same_call_succeeds_later()
    {
        Apply(Write(1));
        byte[] image = Image();
        _disk.FreeBytes = 0;
        Assert.Throws<StateFullException>(() => Apply(Write(2)));
        Assert.Throws<StateFullException>(_store.Flush);
        Assert.Throws<StateFullException>(() => _store.Restore(new MemoryStream(image), new LogPosition(9, 1)));
        Assert.Equal(image, Image());
        _disk.FreeBytes = long.MaxValue;
        Apply(Write(2));
        _store.Flush();
        _store = new PageStore(_disk.Crash(static () => false));
        Assert.Equal(2, Read()[0]);
    }

    [Fact]
    public void No_checkpoint_follows_a_failed_sync()
    {
        Apply(Write(1));
        _disk.SyncFailure = "I/O error";
        Assert.Throws<IOException>(_store.Flush);
        _disk.SyncFailure = null;
        Assert.Throws<IOException>(_store.Flush);
    }

    [Fact]
    public void A_checkpoint_that_a_killed_process_has_renamed_is_durable_after_the_start()
    {
        Apply(Write(1));
        _store.Flush();
        _disk.Rename(Checkpoint.Name, "earlier");
        _disk.SyncDirectory();
        _disk.Rename("earlier", Checkpoint.Name);
        Assert.Equal(new PageStore(_disk).DurableIndex, new PageStore(_disk.Crash(static () => false)).DurableIndex);
    }

    [Fact]
    public void A_long_reader_holds_only_its_own_pages()
    {
        Apply(Write(1));
        using PinnedState reader = _store.Pin();
        Enumerable.Range(2, 200).ToList().ForEach(value => Apply(Write((byte)value)));
        Assert.Equal(3 * Page.Bytes, _disk.ReadAll(PageStore.SlotsName).Length);
    }

    [Fact]
    public void Damage_enters_no_snapshot_and_no_commit()
    {
        Apply(Write(1));
        byte[] image = Image();
        image[^100] ^= 1;
        Assert.Throws<InvalidDataException>(() => _store.Restore(new MemoryStream(image), _store.Applied));
        using var view = new FileView(_store, null) { MaxPagesInMemory = 0 };
        view.Write(0, [1]);
        _disk.Open("scratch-1").Write(9, [1]);
        Assert.Throws<IOException>(() => view.Read(0, new byte[1]));
        _disk.Open(PageStore.SlotsName).Write(9, [1]);
        Assert.Throws<StateDamagedException>(Image);
    }

    [Fact]
    public void No_transaction_begins_on_a_state_that_a_repair_has_put_back()
    {
        var driver = new WriteDriver(_store, Self, new WriteOptions(1000, 1000), this);
        (byte[] earlier, LogPosition position) = (Image(), _store.Applied);
        Commit(driver);
        Apply(_sent.Peek());
        driver.Advance(Serving);
        _store.Restore(new MemoryStream(earlier), position);

        var next = new Ticket();
        driver.Enter(next, 0);
        driver.Advance(Serving);
        Assert.Null(next.View);
        Apply(_sent.Peek());
        driver.Advance(Serving);
        Assert.Equal(1, next.View!.Length);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(2, false)]
    public void A_step_lingers_only_while_transactions_are_queued(int queued, bool isSentAtOnce)
    {
        var driver = new WriteDriver(_store, Self, new WriteOptions(1000, 1000) { LingerNs = 5 }, this);
        List<Ticket> tickets = [.. Enumerable.Range(0, 1 + queued).Select(static _ => new Ticket())];
        tickets.ForEach(ticket => driver.Enter(ticket, 0));
        driver.Advance(Serving);
        driver.Commit(tickets[0], isExclusive: false, 0);
        driver.Advance(Serving);
        driver.Advance(Serving with { PaceNs = 4 });
        Assert.Equal(isSentAtOnce, _sent.Count > 0);
        driver.Advance(Serving with { PaceNs = 5 });
        Assert.Single(_sent);
    }

    [Theory]
    [InlineData(PageState.MaxEndedTurns, null)]
    [InlineData(PageState.MaxEndedTurns + 1, true)]
    public async Task An_outcome_is_known_until_its_turn_is_forgotten(int turns, bool? isUnknown)
    {
        var driver = new WriteDriver(_store, Self, new WriteOptions(1000, 1000), this);
        Ticket ticket = Commit(driver);
        Apply(_sent.Dequeue());
        for (int turn = 0; turn < turns; turn++)
        {
            Apply(PageCommand.Revoke(turn, _store.State.Steps, term: 1));
            Apply(PageCommand.Request(Self with { Process = 8 }));
        }

        driver.Advance(Serving);
        Assert.Equal(isUnknown, (await ticket.Ended)?.IsUnknown);
    }

    [Fact]
    public void Every_version_of_a_map_agrees_with_a_dictionary()
    {
        var random = new Random(1);
        List<(PageMap Map, SortedDictionary<int, PageRef> Model)> versions = [(PageMap.Empty, [])];
        for (int i = 0; i < 100; i++)
        {
            (PageMap map, SortedDictionary<int, PageRef> model) = versions[random.Next(versions.Count)];
            int count = random.Next(1 << random.Next(8, 20));
            List<(int Page, PageRef Stored)> changes = [.. Enumerable.Range(1, 50).Select(slot => (random.Next(1 << random.Next(18)), new PageRef(slot, 1)))];
            model = new(model.Where(entry => entry.Key < count).ToDictionary());
            changes.ForEach(change => model[change.Page] = change.Stored);
            versions.Add((map.Truncate(count).With(changes), model));
        }

        Assert.All(versions, static it => Assert.Equal(it.Model.Select(static entry => (entry.Key, entry.Value)), it.Map.Except(PageMap.Empty)));
    }

    void IWriteHost.Send(ReadOnlyMemory<byte> command, long? onlyInTerm) => _sent.Enqueue(command);

    bool IWriteHost.IsConnected(MemberId member) => true;

    void IWriteHost.Warn(string message) => Assert.Fail(message);

    private static Ticket Commit(WriteDriver driver)
    {
        var ticket = new Ticket();
        driver.Enter(ticket, 0);
        driver.Advance(Serving);
        ticket.View!.Write(0, [1]);
        driver.Commit(ticket, isExclusive: false, 0);
        driver.Advance(Serving);
        return ticket;
    }

    private void Apply(ReadOnlyMemory<byte> command, long term = 1)
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(_store.Applied.Index + 1, term), EntryKind.Command, command, WantsResult: false));
        _store.Apply(batch);
    }

    private ReadOnlyMemory<byte> Write(byte value)
    {
        var patch = new ArrayBufferWriter<byte>();
        PagePatch.Write(patch, 0, Read(), [value, .. new byte[Page.Bytes - 1]]);
        return PageCommand.Step(_store.State.Turn, _store.State.Steps, StepEffects.Commit, value, Page.Bytes, patch.WrittenSpan);
    }

    private byte[] Read()
    {
        byte[] content = new byte[Page.Bytes];
        using PinnedState pinned = _store.Pin();
        pinned.Read(0, content);
        return content;
    }

    private byte[] Image()
    {
        using var bytes = new MemoryStream();
        using IStateImage image = _store.Capture();
        image.WriteTo(bytes);
        return bytes.ToArray();
    }

    private sealed class Ticket : WriteTicket
    {
        private readonly TaskCompletionSource<WriteFailure?> _ended = new();

        public FileView? View { get; private set; }

        public Task<WriteFailure?> Ended => _ended.Task;

        public override void Admit(FileView view) => View = view;

        public override void End(WriteFailure? failure) => _ended.SetResult(failure);
    }
}
