using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Pages.Tests;

/// <summary>What one member's writer sends and answers, and in which millisecond. A command is applied 2 ms after it was sent.</summary>
public sealed class WriteDriverTests : IWriteHost, IDisposable
{
    private const long Ms = 1_000_000;
    private const long StartNs = 7_000 * Ms;
    private static readonly WriterId Self = new(new MemberId(1), 7), Other = new(new MemberId(2), 7);

    private readonly PageStore _store = new(new MemoryDisk());
    private readonly WriteDriver _driver;
    private readonly Queue<(int DueMs, ReadOnlyMemory<byte> Command)> _sent = [];
    private readonly List<string> _events = [];
    private int _nowMs;
    private long _term = 1;
    private bool _isCutOff;
    private bool _canServe = true;

    public WriteDriverTests() => _driver = new WriteDriver(
        _store, Self, new WriteOptions(800 * Ms, 1000 * Ms) { LongBlockNs = 300 * Ms, MaxPagesPerStep = 2, MaxPagesInMemory = 4 }, this);

    private long NowNs => StartNs + (_nowMs * Ms);

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_lone_member_keeps_the_turn_and_is_idle_only_when_all_is_confirmed()
    {
        Assert.True(_driver.IsIdle);
        Enter("a", workMs: 3);
        Assert.Equal(1, _driver.Waiting);
        foreach (int ms in new[] { 1, 3, 6 })
        {
            Run(ms);
            Assert.False(_driver.IsIdle);
        }

        Expect(500, "0 Request; 2 a runs; 5 Commit; 7 a ends");
        Assert.True(_driver.IsIdle);
        _driver.KeepsTurn = true;
        Assert.False(_driver.IsIdle);
        Enter("b");
        Expect(510, "500 b runs; 501 Commit; 503 b ends");
    }

    [Fact]
    public void A_turn_that_follows_another_members_is_released_with_its_only_commit()
    {
        Apply(PageCommand.Request(Other));
        Apply(PageCommand.Revoke(0, 0, 1));
        Enter("a");
        Expect(10, "0 Request; 2 a runs; 3 Commit, Release; 5 a ends");
        Enter("b");
        Expect(20, "10 Request; 12 b runs; 13 Commit; 15 b ends");
    }

    [Fact]
    public void A_contested_turn_lasts_one_quantum_and_its_transactions_share_one_step()
    {
        TakeTurn();
        Array.ForEach(["a", "b", "c", "d"], name => Enter(name, workMs: 8));
        Apply(PageCommand.Request(Other));
        Expect(40, "10 a runs; 18 b runs; 26 c runs; 30 Commit; 32 a ends; 32 b ends; 34 Commit, Release, Requeue; 36 c ends");
        Assert.Equal<WriterId>([Other, Self], _store.State.Writers);
    }

    [Fact]
    public void An_idle_holder_releases_the_turn_at_once_unless_it_keeps_it()
    {
        TakeTurn();
        _driver.KeepsTurn = true;
        Apply(PageCommand.Request(Other));
        Expect(250, "105 None; 207 None");
        _driver.KeepsTurn = false;
        Expect(260, "250 Release");
    }

    [Fact]
    public void A_transaction_that_keeps_others_waiting_is_kept_alive_then_reported_then_ended()
    {
        TakeTurn();
        Enter("slow", workMs: 1000, new(MaxHoldMs: 350));
        Run(50);
        Apply(PageCommand.Request(Other));
        Run(360);
        Assert.Equal("a transaction at member 1 has kept other writers waiting for more than 300 ms", _driver.Blockage);
        Expect(410, "10 slow runs; 105 None; 207 None; 309 None; 350 warning; 400 warning; 400 slow Failed; 400 Release");
        Assert.Null(_driver.Blockage);
    }

    [Theory]
    [InlineData(true, 202, "202 a runs; 203 Commit; 205 a ends")]
    [InlineData(true, 203, "203 None; 205 a runs; 206 Commit; 208 a ends")]
    [InlineData(false, 203, "203 a runs; 204 Commit; 206 a ends")]
    public void An_interactive_transaction_begins_only_on_a_turn_that_was_confirmed_lately(bool isInteractive, int atMs, string expected)
    {
        TakeTurn();
        Run(atMs);
        Enter("a", limits: new(IsInteractive: isInteractive));
        Expect(220, expected);
    }

    [Fact]
    public void Without_a_majority_only_the_step_that_was_sent_is_in_doubt()
    {
        TakeTurn();
        _isCutOff = true;
        Enter("sent");
        Run(20);
        Enter("grouped");
        Enter("running", workMs: 5000);
        Enter("waiting");
        Expect(2100, "10 sent runs; 11 Commit; 20 grouped runs; 21 running runs; 322 warning; 411 Commit; 811 Commit; 1011 sent Unknown; "
            + "1011 grouped Failed; 1011 running Failed; 1011 Revoke; 1411 Revoke; 1811 Revoke; 2010 waiting Failed");
    }

    [Fact]
    public void A_new_term_brings_the_next_resend_forward()
    {
        TakeTurn();
        _isCutOff = true;
        Enter("a");
        Run(50);
        _term++;
        Expect(460, "10 a runs; 11 Commit; 50 Commit; 450 Commit");
    }

    [Fact]
    public void A_revoked_turn_fails_its_transactions_and_those_that_needed_it()
    {
        TakeTurn();
        _isCutOff = true;
        Enter("a");
        Enter("b", workMs: 100);
        Enter("kept", limits: new(OnlyInTurn: 0));
        Enter("c");
        Run(20);
        Apply(PageCommand.Revoke(0, 1, 1));
        Expect(21, "10 a runs; 11 b runs; 16 Commit; 20 a TurnLost; 20 b TurnLost; 20 kept Fenced; 20 Request");
    }

    [Fact]
    public void A_leaders_job_commits_alone_and_is_fenced_by_an_entry_of_a_later_term()
    {
        TakeTurn();
        _isCutOff = true;
        Enter("job", limits: new(OnlyInTerm: 1));
        Enter("next", limits: new(OnlyInTerm: 1));
        Run(20);
        _term++;
        Run(30);
        Apply(default);
        Expect(31, "10 job runs; 11 Commit in term 1; 20 next Fenced; 20 Commit in term 1; 30 job Fenced; 30 Revoke");
    }

    [Fact]
    public void A_large_commit_goes_in_fragments_and_keeps_the_lock_meanwhile()
    {
        TakeTurn();
        Enter("large", pages: 7);
        Enter("impatient", limits: new(MaxLockWaitMs: 4));
        Enter("patient");
        Expect(30, "10 large runs; 11 None; 13 None; 14 impatient Locked; 15 None; 17 Commit; 19 large ends; 19 patient runs; 20 Commit; 22 patient ends");
        Assert.Equal(7 * Page.Bytes, _store.State.Length);
    }

    [Theory]
    [InlineData(true, "0 Request; 50 impatient Locked; 302 warning; 2402 Revoke; 2402 warning; 2404 a runs; 2405 Commit, Release; 2407 a ends")]
    [InlineData(false, "1000 a Failed; 1000 impatient Failed")]
    public void Waiting_for_another_members_turn_is_a_lock_only_while_a_leader_is_known(bool canServe, string expected)
    {
        _canServe = canServe;
        Apply(PageCommand.Request(Other));
        Enter("a");
        Enter("impatient", limits: new(MaxLockWaitMs: 50));
        Expect(2500, expected);
    }

    [Fact]
    public void A_rollback_is_confirmed_by_a_step_unless_one_was_made_after_it_entered()
    {
        TakeTurn();
        Enter("a", rollsBack: true);
        Run(12);
        Enter("b", workMs: 5, rollsBack: true);
        Run(30);
        Enter("c");
        Enter("d", workMs: 20, rollsBack: true);
        Expect(60, "10 a runs; 11 Commit; 12 b runs; 13 a ends; 17 Commit; 19 b ends; 30 c runs; 31 d runs; 31 Commit; 33 c ends; 51 d ends");
        Assert.Equal(2, _store.State.Version.Number);
    }

    [Fact]
    public void FailAll_ends_every_transaction_and_Leave_only_its_own()
    {
        TakeTurn();
        Enter("sent");
        Ticket left = Enter("left", workMs: 100), gone = Enter("gone");
        Array.ForEach(["running", "waiting", "last"], name => Enter(name, workMs: 100));
        _isCutOff = true;
        Run(12);
        Array.ForEach([gone, gone, left, left], _driver.Leave);
        _driver.Commit(left, isExclusive: false, NowNs);
        Run(20);
        _driver.FailAll("stopped");
        Expect(20, "10 sent runs; 11 left runs; 12 gone ends; 12 left ends; 12 running runs; 16 Commit; 20 sent Unknown; 20 running Failed; "
            + "20 waiting Failed; 20 last Failed");
        Assert.True(_driver.IsIdle);
    }

    void IWriteHost.Send(ReadOnlyMemory<byte> command, long? onlyInTerm)
    {
        var kind = (PageCommandKind)command.Span[PageCommand.Magic.Length + 1];
        Note((kind == PageCommandKind.Step ? $"{PageCommand.EffectsOf(command.Span)}" : $"{kind}") + (onlyInTerm is null ? null : $" in term {onlyInTerm}"));
        if (!_isCutOff)
        {
            _sent.Enqueue((_nowMs + 2, command));
        }
    }

    bool IWriteHost.IsConnected(MemberId member) => true;

    void IWriteHost.Warn(string message) => Note("warning");

    private void Note(string what) => _events.Add($"{_nowMs} {what}");

    private void TakeTurn()
    {
        Enter("first");
        Expect(10, "0 Request; 2 first runs; 3 Commit; 5 first ends");
    }

    private Ticket Enter(string name, int workMs = 1, Limits? limits = null, int pages = 1, bool rollsBack = false)
    {
        var ticket = new Ticket(this, name, workMs, pages, rollsBack)
        {
            MaxHoldNs = limits?.MaxHoldMs * Ms,
            MaxLockWaitNs = limits?.MaxLockWaitMs * Ms,
            IsInteractive = limits?.IsInteractive ?? false,
            OnlyInTerm = limits?.OnlyInTerm,
            OnlyInTurn = limits?.OnlyInTurn,
        };
        _driver.Enter(ticket, NowNs);
        return ticket;
    }

    private void Run(int untilMs)
    {
        for (; _nowMs < untilMs; _nowMs++)
        {
            while (_sent.TryPeek(out var next) && next.DueMs == _nowMs)
            {
                Apply(_sent.Dequeue().Command);
            }

            (_driver.Admitted as Ticket)?.Work();

            // The two clocks differ, so that neither can stand in for the other.
            _driver.Advance(new WriteContext(NowNs, PaceNs: NowNs + (50_000 * Ms), _term, _canServe));
        }
    }

    private void Expect(int untilMs, string events)
    {
        Run(untilMs);
        string actual = string.Join("; ", _events);
        Assert.True(events == actual, actual);
        _events.Clear();
    }

    private void Apply(ReadOnlyMemory<byte> command)
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(_store.Applied.Index + 1, _term), EntryKind.Command, command, WantsResult: false));
        _store.Apply(batch);
    }

    private sealed record Limits(int? MaxHoldMs = null, int? MaxLockWaitMs = null, bool IsInteractive = false, long? OnlyInTerm = null, long? OnlyInTurn = null);

    private sealed class Ticket(WriteDriverTests test, string name, int workMs, int pages, bool rollsBack) : WriteTicket
    {
        private int _doneMs;

        public override void Admit(FileView view)
        {
            test.Note($"{name} runs");
            view.Write(0, [.. Enumerable.Repeat((byte)name[0], pages * Page.Bytes)]);
            _doneMs = test._nowMs + workMs;
        }

        public override void End(WriteFailure? failure) => test.Note($"{name} {failure?.Kind.ToString() ?? "ends"}");

        public void Work()
        {
            if (test._nowMs == _doneMs && rollsBack)
            {
                test._driver.RollBack(this, test.NowNs);
            }
            else if (test._nowMs == _doneMs)
            {
                test._driver.Commit(this, isExclusive: false, test.NowNs);
            }
        }
    }
}
