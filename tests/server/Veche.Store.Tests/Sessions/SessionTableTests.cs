using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Engine;
using Veche.Store.Sessions;

namespace Veche.Store.Tests.Sessions;

/// <summary>What sessions keep, how it is stored, and which of them go when a limit is reached.</summary>
public sealed class SessionTableTests
{
    private static readonly StoreError Refusal = new(StoreErrorCode.NotFound, "no");

    private readonly MemoryEngine _engine = new();
    private readonly SessionTable _table = new();
    private EngineBatch _batch;
    private long _index;

    public SessionTableTests() => _batch = _engine.Batch;

    [Fact]
    public void Memory_and_engine_hold_the_window_of_each_open_session_and_nothing_else()
    {
        var random = new Random(1);
        Dictionary<long, SortedSet<long>> model = [];
        for (int step = 0; step < 300; step++)
        {
            long id = random.Next(1, 4);
            Assert.Equal(model.TryAdd(id, []) ? null : SessionErrors.Exists, Open(id));
            SortedSet<long> kept = model[id];
            long sequence = Math.Max(1, kept.Max + (32 * random.Next(-5, 4)));
            StoreError? expected = kept.Contains(sequence) ? Refusal : sequence <= kept.Max - SessionLimits.Window ? SessionErrors.TooOld : null;
            Assert.Equal(expected, _table.Answer(Request(id, sequence), "ü"));
            if (expected is null)
            {
                _table.Done(Request(id, sequence), Refusal, ++_index, _batch);
                kept.Add(sequence);
                kept.RemoveWhere(old => old <= sequence - SessionLimits.Window);
            }

            if (random.Next(20) == 0)
            {
                Assert.Null(_table.Close(id, "ü", _batch));
                model.Remove(id);
            }

            if (random.Next(10) == 0)
            {
                Reload();
            }

            Assert.Equal(model.Values.Sum(static outcomes => 96L + (outcomes.Count * (96 + 1 + 3))), _table.Bytes);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Sessions_are_evicted_in_the_order_of_their_last_use(bool reloads)
    {
        Assert.All<long>([3, 2, 1, 4], id => Assert.Null(Open(id)));
        _table.Done(Request(2, 1), Refusal, ++_index, _batch);
        _table.Close(4, null, _batch);
        _batch = new DiscardedBatch();
        if (reloads)
        {
            // The state that is loaded does not have this one.
            _table.Open(5, "ü", 0, _batch);
            Reload();
        }

        for (int id = 3; id < SessionLimits.MaxSessions; id++)
        {
            Open(100 + id);
        }

        foreach (string expected in (string[])["1 2 3", "1 2", "2", string.Empty])
        {
            Assert.Equal(expected, FirstSessions());
            Open(1000 + _index);
        }
    }

    [Fact]
    public void Beyond_the_limit_of_bytes_as_many_sessions_go_as_it_takes()
    {
        _batch = new DiscardedBatch();
        Assert.All<long>([1, 2, 3, 4], id => Assert.Null(Open(id)));
        string text = new('x', 1 << 19);
        for (int sequence = 1; sequence <= 64; sequence++)
        {
            int length = (int)Math.Min(text.Length, SessionLimits.MaxBytes - _table.Bytes - 98);
            _table.Done(Request(4, sequence), Refusal with { Message = text[..length] }, ++_index, _batch);
        }

        Assert.Equal((32L << 20, "1 2 3"), (_table.Bytes, FirstSessions()));
        _table.Done(Request(4, 65), Refusal, ++_index, _batch);
        Assert.Equal("3", FirstSessions());

        // The session in use stays.
        _table.Done(Request(4, 66), Refusal with { Message = text }, ++_index, _batch);
        Assert.Equal(Refusal, _table.Answer(Request(4, 65), null));
    }

    [Fact]
    public void Ids_begin_at_one_and_a_digest_may_have_the_full_length()
    {
        Assert.Equal([SessionErrors.Exists, SessionErrors.Exists, null], new[] { Open(-1), Open(0), Open(1) });
        Assert.Null(_table.Answer(new Command(Request(1, 1)) { SessionDigest = B(new string('d', 64)) }, null));
    }

    [Fact]
    public void A_session_is_stored_in_a_fixed_format()
    {
        byte[] bytes = new Session(7, "ü") { LastUsedIndex = 2, HighestSequence = 3 }.Encode();
        Assert.Equal("01" + "0200000000000000" + "0300000000000000" + "C3BC", Convert.ToHexString(bytes));
        Assert.Equal(bytes, Session.Decode(7, bytes).Encode());
        Assert.All(Enumerable.Range(0, 17), length => Assert.Throws<InvalidDataException>(() => Session.Decode(7, bytes.AsSpan(0, length))));
        Assert.Throws<InvalidDataException>(() => Session.Decode(7, [2, .. bytes[1..]]));
    }

    [Fact]
    public void An_outcome_is_stored_in_a_fixed_format()
    {
        byte[] bytes = SessionOutcome.Of(Refusal, 5, B("ab")).Encode();
        Assert.Equal("0100" + "0500000000000000" + "026162" + "026E6F", Convert.ToHexString(bytes));
        Assert.Equal(bytes, SessionOutcome.Decode(bytes).Encode());
        Assert.All(Enumerable.Range(0, 13), length => Assert.Throws<InvalidDataException>(() => SessionOutcome.Decode(bytes.AsSpan(0, length))));
        Assert.Throws<InvalidDataException>(() => SessionOutcome.Decode([2, .. bytes[1..]]));
        Assert.Throws<InvalidDataException>(() => SessionOutcome.Decode([1, 9, .. bytes[2..]]).ToAnswer());
    }

    [Theory]
    [InlineData(32 << 10, true)]
    [InlineData((32 << 10) + 1, false)]
    public void An_answer_is_kept_up_to_the_limit(int bytes, bool isKept)
    {
        var answer = new PutResponse { Header = new() { Revision = 9 }, PrevKv = new() { Value = B(new string('v', bytes - 12)) } };
        Assert.Equal(bytes, answer.CalculateSize());
        SessionOutcome outcome = SessionOutcome.Of(answer, 1, B("d"));
        Assert.Equal((9L, isKept), (outcome.Revision, answer.Equals(outcome.ToAnswer())));
    }

    private static Command Request(long id, long sequence) => new() { SessionId = id, SessionSequence = sequence, SessionDigest = B("d") };

    private StoreError? Open(long id) => _table.Open(id, "ü", ++_index, _batch);

    private string FirstSessions() => string.Join(' ', Enumerable.Range(1, 3).Where(id => _table.Answer(Request(id, 9), null) is null));

    private void Reload()
    {
        _engine.Commit();
        using IEngineView view = _engine.OpenView();
        _table.Load(view);
    }

    private sealed class DiscardedBatch : EngineBatch
    {
        protected override void DoPut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
        }

        protected override void DoDelete(ReadOnlySpan<byte> key)
        {
        }
    }
}
