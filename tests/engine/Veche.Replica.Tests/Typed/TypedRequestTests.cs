using Veche.Raft;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Typed;

/// <summary>The limits of requests, of their envelopes and of the results that are kept.</summary>
public sealed class TypedRequestTests
{
    private RetainedResults _table = new();

    [Fact]
    public void Invalid_limits_and_ids_are_refused()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => new Till(limits: new(MaxSessions: 0)));
        Assert.Throws<ArgumentOutOfRangeException>(() => new Till(limits: new(MaxBytes: 4095)));
        Till code = new Till(limits: new(MaxSessions: 1, MaxBytes: 4096)).Activated();
        Assert.Throws<ArgumentOutOfRangeException>(() => code.Encode(new Deposit(1), Request(1) with { CompletedBelow = -1 }));
        Assert.Throws<ArgumentOutOfRangeException>(() => code.Encode(new Deposit(1), Request(1) with { CompletedBelow = 1 }));
        Assert.Throws<ArgumentException>(() => code.Encode(new Deposit(1), ""));
        Assert.Throws<ArgumentOutOfRangeException>(() => Request(-1));
        Assert.Throws<ArgumentOutOfRangeException>(() => Request(1L << 48));
        Assert.Equal((1L << 48) - 1, RequestId.UnixMsOf(Request((1L << 48) - 1).Session));
    }

    [Theory]
    [InlineData("")]
    [InlineData("deposit")]
    public void An_envelope_needs_its_magic_and_its_whole_name(string name)
    {
        byte[] bytes = Command(name, "").Memory.ToArray();
        Assert.Equal([bytes.Length], Enumerable.Range(0, bytes.Length + 1).Where(length => CommandEnvelope.TryRead(bytes.AsSpan(0, length), out _)));
        Assert.Equal(name, new Till().HandlerOf(BatchAfter(0, Command(name, "")).Entries[0])?.Name ?? "");
        bytes[3]++;
        Assert.False(CommandEnvelope.TryRead(bytes, out _));
        Assert.Null(new Till().HandlerOf(new Committed(new LogPosition(1, 1), EntryKind.Command, bytes, WantsResult: false)));
    }

    [Fact]
    public void Outcomes_are_equal_by_status_and_bytes()
    {
        var outcome = new CommandOutcome(CommandStatus.Applied, new byte[] { 1 });
        Assert.True(outcome.Equals(outcome with { Result = new byte[] { 1 } }));
        Assert.False(outcome.Equals(outcome with { Result = new byte[] { 2 } }));
        Assert.False(outcome.Equals(outcome with { Status = CommandStatus.Duplicate }));
        Assert.False(outcome.Equals(null));
    }

    [Fact]
    public void A_snapshot_has_a_format_only_after_the_magic_and_a_later_one_is_refused()
    {
        byte[] bytes = new Till().Activated().Snapshot().ToArray();
        bytes[7] = 3;
        var code = new Till();
        AssertBegins("the snapshot has format 3", Assert.Throws<InvalidDataException>(() => code.Restore(new MemoryStream(bytes), new(9, 1))).Message);
        bytes[0] = (byte)'4';
        code.Restore(new MemoryStream(bytes), new LogPosition(9, 1));
        Assert.Equal((4, new LogPosition(9, 1)), (code.Total, code.Applied));
    }

    [Theory]
    [InlineData(0, CommandStatus.Duplicate)]
    [InlineData(256, CommandStatus.Duplicate)]
    [InlineData(257, CommandStatus.Expired)]
    public void A_result_is_kept_up_to_a_sixteenth_of_the_limit(int bytes, CommandStatus ofRetry)
    {
        Run(Request(1), bytes);
        using var saved = new MemoryStream();
        _table.Freeze()(saved);
        _table = RetainedResults.Read(new MemoryStream(saved.ToArray()));
        Assert.Equal(ofRetry, Run(Request(1), bytes));
    }

    [Fact]
    public void Completed_results_make_space_and_a_session_expires_only_beyond_the_limit()
    {
        // Sixteen such results fill the table exactly.
        const int Bytes = 256 - 64;
        for (int sequence = 0; sequence < 48; sequence++)
        {
            Assert.Equal(CommandStatus.Applied, Run(Request(1) with { Sequence = sequence, CompletedBelow = sequence / 16 * 16 }, Bytes));
        }

        Assert.Equal(CommandStatus.Duplicate, Run(Request(1) with { Sequence = 32 }, Bytes));
        Run(Request(1) with { Sequence = 48 }, 0);
        Assert.Equal(CommandStatus.Expired, Run(Request(1) with { Sequence = 32 }, Bytes));
        Assert.False(_table.IsUnused);
    }

    private CommandStatus Run(RequestId id, int resultBytes)
    {
        Assert.True(CommandEnvelope.TryRead(CommandEnvelope.Write(id, new ResultRetention(MaxBytes: 4096), "a"u8, []).Span, out CommandEnvelope command));
        return _table.Apply(command, "a", resultBytes, static (_, length) => new byte[length]).Status;
    }
}
