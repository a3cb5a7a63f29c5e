using System.Text.Json.Serialization;
using Veche.Raft;
using Veche.Replica.Integrity;
using Veche.Replica.Tests.Typed;
using static Veche.Replica.Tests.Typed.Releases;

namespace Veche.Replica.Tests.Integrity;

public sealed partial class StateHasherTests
{
    [Theory]
    [InlineData("12?", "12?", true, 1)]
    [InlineData("12?", "21?", false, 1)]
    [InlineData("12?3?", "21?3?", true, 3)]
    [InlineData("12?3?", "12?4?", false, 3)]
    public void A_check_covers_the_results_since_the_one_before(string one, string other, bool isEqual, long since)
    {
        HashReport<byte> report = After(new Till(), one);
        Assert.Equal((isEqual, since, (long)one.Length), (report.Applied == After(new Till(), other).Applied, report.AppliedSince, report.Index));
    }

    [Fact]
    public void Results_count_only_when_all_were_seen_and_are_of_typed_commands()
    {
        Assert.Equal(0, After(new Till().Activated(), "1?").AppliedSince);
        Assert.Equal(0, After(new Till(), "1?", isInstalled: true).AppliedSince);
        Assert.Equal(0UL, After(new Untyped(), "1?").Applied);
        Assert.False(StateHasher.IsCheck(new Entry(1, 1, EntryKind.Configuration, StateHasher.Check)));
        Assert.False(StateHasher.IsCheck(new Entry(1, 1, EntryKind.Command, new byte[StateHasher.Check.Length])));
    }

    [Fact]
    public void A_doubted_Save_runs_twice_and_one_that_varies_is_not_compared_any_more()
    {
        int saves = 0;
        var hasher = new StateHasher(new Till { Trailer = () => ++saves < 5 ? "" : " 1" }, StateComparison.AnyOrder);
        (bool, int) Check() => (Report(hasher).Format != StateHasher.NotCompared, saves);
        Assert.Equal((true, 2), Check());
        Assert.Equal((true, 3), Check());
        hasher.DoubtSave();
        Assert.Equal((false, 5), Check());
        Assert.Equal((false, 5), Check());
        Assert.True(hasher.IsSaveUnstable);
    }

    [Fact]
    public void A_store_is_pinned_once_and_hashes_its_own_parts()
    {
        var code = new DurableTill();
        HashReport<byte> report = After(code, "5?");
        Assert.Equal((5UL, 1), (report.Parts![".total"], code.Commits.Count));
        Assert.NotEqual(report.Stored, After(new DurableTill(), "6?").Stored);
        Assert.Null(After(new Till(), "5?").Parts);
    }

    [Fact]
    public void The_first_image_is_released_when_the_second_cannot_be_pinned()
    {
        var code = new Untyped { MaxPins = 1 };
        Assert.Throws<IOException>(() => After(code, "?"));
        Assert.Equal(0, code.Pins);
    }

    [Fact]
    public void States_have_one_format_when_the_paths_that_count_are_the_same()
    {
        static ulong Format<T>(T state, StateComparison comparison = StateComparison.AnyOrder) =>
            Report(new StateHasher(new Release<T>(state, HashedFormats.Default), comparison)).Format;

        var counting = new Counting(1);
        Assert.Equal(Format(new Holdings(1)), Format(counting));
        Assert.Equal(1, counting.EarlierReads);
        Assert.NotEqual(Format(new Holdings(1)), Format(new Deposit(1)));
        Assert.NotEqual(Format(new Holdings(1)), Format(new Holdings(1), StateComparison.Exact));
        Assert.NotEqual(Format(new Holdings(1), StateComparison.Exact), Format(counting, StateComparison.Exact));
        Assert.Equal(StateHasher.NotCompared, Format(new Holdings(1), StateComparison.ResultsOnly));
    }

    private static HashReport<byte> Report(StateHasher hasher) => hasher.Capture(new MemberId(1), 0, spillTo: null, CancellationToken.None)();

    /// <summary>In the log, a digit is a deposit and a question mark is a check.</summary>
    private static HashReport<byte> After(IStateMachine code, string log, bool isInstalled = false)
    {
        var hasher = new StateHasher(code, StateComparison.AnyOrder);
        if (isInstalled)
        {
            hasher.Installed();
        }

        List<Entry> entries = [.. log.Select((sign, i) => new Entry(
            code.Applied.Index + i + 1, 7, EntryKind.Command, sign == '?' ? StateHasher.Check : DepositOf(sign - '0', i).Seal(new MemberId(1), i)))];
        var batch = new ApplyBatch();
        entries.ForEach(entry => ApplyBatches.Add(batch, entry, MemberId.None, static _ => false));
        code.Apply(batch);
        Assert.True(hasher.Applied(entries, batch));
        return Report(hasher);
    }

    private sealed record Counting(int Total)
    {
        [JsonIgnore]
        private int _reads;

        public int EarlierReads => _reads++;
    }

    /// <summary>It has no state, and is its own image.</summary>
    private sealed class Untyped : IStateMachine, IStateImage
    {
        public int MaxPins { get; init; } = 2;

        public int Pins { get; private set; }

        public LogPosition Applied => LogPosition.Zero;

        public bool IsDurable => false;

        public long DurableIndex => 0;

        public void Apply(ApplyBatch batch) => batch.SetResult(0, new CommandOutcome(CommandStatus.Applied, new byte[] { 1 }));

        public IStateImage Capture()
        {
            Pins += Pins < MaxPins ? 1 : throw new IOException("The disk is full.");
            return this;
        }

        public void WriteTo(Stream destination) => destination.WriteByte(0);

        public void Dispose() => Pins--;

        public void Flush() => throw new NotSupportedException();

        public void Restore(Stream image, LogPosition applied) => throw new NotSupportedException();
    }

    [JsonSerializable(typeof(Holdings)), JsonSerializable(typeof(Deposit)), JsonSerializable(typeof(Counting))]
    private sealed partial class HashedFormats : JsonSerializerContext;
}
