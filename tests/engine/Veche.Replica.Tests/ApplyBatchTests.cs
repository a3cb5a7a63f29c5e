using Veche.Raft;
using Veche.Replica.Failures;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests;

/// <summary>Entries as a state machine sees them.</summary>
public sealed class ApplyBatchTests
{
    private static readonly Entry[] Entries =
    [
        new(4, 1, EntryKind.Command, CommandHeader.Wrap(Self, 7, [1])),
        new(5, 1, EntryKind.Command, CommandHeader.Wrap(Self, 8, [2])),
        new(6, 1, EntryKind.Command, CommandHeader.Wrap(Second, 7, [3])),
        new(7, 1, EntryKind.Configuration, ConfigurationEntry.Encode(Three, [4])),
        new(8, 1, EntryKind.Command, new byte[CommandHeader.Length - 1]),
        new(9, 1, EntryKind.NoOp, new byte[CommandHeader.Length]),
    ];

    private readonly ApplyBatch _batch = new();
    private readonly List<long> _awaited;

    public ApplyBatchTests() => _awaited = [.. Entries.Select(entry => ApplyBatches.Add(_batch, entry, Self, static sequence => sequence == 7))];

    [Fact]
    public void Headers_are_removed_and_only_an_awaited_command_of_this_member_wants_a_result()
    {
        Assert.Equal([7L, 0, 0, 0, 0, 0], _awaited);
        Assert.Equal(
            ["4@1 Command 01", "5@1 Command 02", "6@1 Command 03", "7@1 Configuration 04", "8@1 NoOp ", "9@1 NoOp "],
            _batch.Entries.Select(static entry => $"{entry.Position} {entry.Kind} {Convert.ToHexString(entry.Data.Span)}"));
        Assert.Equal(At(4), Assert.Single(_batch.Entries, static entry => entry.WantsResult).Position);
    }

    [Fact]
    public void A_witness_gets_no_payload_of_what_is_applied_as_nothing() =>
        Assert.All(WitnessEntries.Of(Entries[4..], static _ => true), static entry => Assert.True(entry.Data.IsEmpty));

    [Fact]
    public void A_skipped_command_becomes_a_no_op_whose_result_holds_it()
    {
        var expected = new SkippedCommand(_batch.Entries[0].Data, new FormatException());
        _batch.Skip(0, expected.Cause);
        Assert.Equal(expected, _batch.ResultOf(0));
        Assert.Equal(new Committed(At(4), EntryKind.NoOp, default, WantsResult: true), _batch.Entries[0]);
    }

    [Fact]
    public void Results_are_dropped_with_their_entries()
    {
        Committed entry = _batch.Entries[1];
        _batch.SetResult(0, "kept");
        _batch.SetResult(1, "dropped");
        _batch.EndBefore(5);
        Assert.Equal(At(4), _batch.Last);
        _batch.Add(entry);
        Assert.Equal("kept", _batch.ResultOf(0));
        Assert.Null(_batch.ResultOf(1));
        _batch.Clear();
        _batch.Add(entry);
        Assert.Null(_batch.ResultOf(0));
    }

    [Fact]
    public void A_command_has_no_negative_length() => Assert.Throws<ArgumentOutOfRangeException>("bytes", static () => new CommandBuffer(-1));
}
