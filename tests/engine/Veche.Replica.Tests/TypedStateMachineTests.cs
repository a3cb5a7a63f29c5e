using System.Text.Json.Serialization;
using Veche.Raft;

namespace Veche.Replica.Tests;

/// <summary>Typed commands, and the sessions that apply each request once.</summary>
public sealed partial class TypedStateMachineTests
{
    [Fact]
    public void A_retry_returns_the_first_result_also_after_a_snapshot()
    {
        var machine = new Sum();
        Assert.Equal("Applied 5", Run(machine, new Add(5), Id(1)));
        Assert.Equal("Applied 7", Run(machine, new Add(2), Id(2)));
        Assert.Equal("Duplicate 5", Run(machine, new Add(5), Id(1)));
        Sum restored = Restored(machine);
        Assert.Equal("Duplicate 5", Run(restored, new Add(5), Id(1)));
        Assert.Equal("Mismatch", Run(restored, new Echo("a"), Id(2)));
        Assert.Equal(7, restored.Total);
    }

    [Fact]
    public void An_expired_session_is_never_applied_again()
    {
        var machine = new Sum(new ResultRetention(MaxSessions: 2));
        foreach (int time in (int[])[20, 10, 30])
        {
            Run(machine, new Add(1), Id(time));
        }

        foreach (Sum copy in (Sum[])[Restored(machine), machine])
        {
            Assert.Equal("Expired", Run(copy, new Add(1), Id(10)));
            Assert.Equal("Duplicate 1", Run(copy, new Add(1), Id(20)));
            Assert.Equal("Applied 4", Run(copy, new Add(1), Id(11)));
            Assert.Equal("Expired", Run(copy, new Add(1), Id(11)));
            Assert.Equal(4, copy.Total);
        }
    }

    [Fact]
    public void A_late_copy_of_a_completed_request_is_not_applied()
    {
        var machine = new Sum();
        Run(machine, new Add(1), Id(1));
        Run(machine, new Add(1), Id(1) with { Sequence = 2 });
        Run(machine, new Add(1), Id(1) with { Sequence = 3, CompletedBelow = 2 });
        machine = Restored(machine);
        Assert.Equal("Expired", Run(machine, new Add(1), Id(1)));
        Assert.Equal("Duplicate 2", Run(machine, new Add(1), Id(1) with { Sequence = 2 }));
        Assert.Equal(3, machine.Total);
    }

    [Fact]
    public void Kept_results_are_bounded_in_bytes()
    {
        var machine = new Sum(new ResultRetention(MaxBytes: 4096));
        for (int i = 1; i <= 500; i++)
        {
            Run(machine, new Echo(new string('a', 100)), Id(i));
        }

        Assert.InRange(ImageOf(machine).Length, 2000, 4096);

        // Too large to keep, and the others do not expire for it.
        Assert.StartsWith("Applied", Run(machine, new Echo(new string('a', 5000)), Id(501)), StringComparison.Ordinal);
        machine = Restored(machine);
        Assert.Equal("Expired", Run(machine, new Echo("a"), Id(501)));
        Assert.StartsWith("Duplicate", Run(machine, new Echo("a"), Id(499)), StringComparison.Ordinal);
    }

    [Fact]
    public void Members_with_other_limits_and_other_snapshots_stay_equal_and_apply_each_request_once()
    {
        var random = new Random(1);
        var proposer = new Sum(new ResultRetention(MaxSessions: 8));
        var other = new Sum();
        Dictionary<RequestId, CommandOutcome> applied = [];
        HashSet<CommandStatus> seen = [];
        for (int step = 0; step < 2000; step++)
        {
            RequestId id = Id((step / 10) + random.Next(12)) with { Sequence = random.Next(6) };
            ReadOnlyMemory<byte> command = proposer.Encode(new Add(1), id with { CompletedBelow = random.Next(4) == 0 ? id.Sequence : 0 }).Memory;
            var outcome = (CommandOutcome)Apply(proposer, command)!;
            Assert.Equal(outcome, Apply(other, command));
            seen.Add(outcome.Status);
            if (outcome.Status == CommandStatus.Applied)
            {
                applied.Add(id, outcome);
            }
            else if (outcome.Status == CommandStatus.Duplicate)
            {
                Assert.Equal(applied[id].Result, outcome.Result);
            }

            other = step % 7 == 0 ? Restored(other) : other;
        }

        Assert.Equal(3, seen.Count);
        Assert.Equal(applied.Count, proposer.Total);
        Assert.Equal(ImageOf(proposer), ImageOf(other));
    }

    [Fact]
    public void An_image_has_the_sessions_of_the_moment_it_was_captured()
    {
        var machine = new Sum();
        Run(machine, new Add(1), Id(1));
        byte[] before = ImageOf(machine);
        using IStateImage image = machine.Capture();
        Run(machine, new Add(1), Id(1) with { Sequence = 1, CompletedBelow = 1 });
        var written = new MemoryStream();
        image.WriteTo(written);
        Assert.Equal(before, written.ToArray());
    }

    [Fact]
    public void Snapshots_and_commands_of_an_untyped_state_machine_are_still_read()
    {
        var machine = new Sum();
        machine.Restore(new MemoryStream(BitConverter.GetBytes(40)), new LogPosition(9, 1));
        Assert.Equal(42, Apply(machine, BitConverter.GetBytes(2)));
        Assert.Equal(BitConverter.GetBytes(42), ImageOf(machine));
    }

    [Fact]
    public void Mistakes_are_reported_before_anything_is_proposed()
    {
        var machine = new Sum();
        Assert.Contains("no handler for Unhandled", Refusal(() => machine.Encode(new Unhandled(), Id(1))), StringComparison.Ordinal);
        Assert.Contains("version 7", Refusal(() => machine.Encode(new Add(1), new RequestId(Guid.NewGuid()))), StringComparison.Ordinal);
        Assert.Contains("read back", Refusal(() => machine.Encode(new Echo(null!), Id(1))), StringComparison.Ordinal);
        Assert.Contains("already", Refusal(() => machine.Register<Add>("other")), StringComparison.Ordinal);
        Assert.Contains(
            "[JsonSerializable]", Assert.Throws<InvalidOperationException>(() => machine.Register<Unhandled>("new")).Message, StringComparison.Ordinal);

        static string Refusal(Action action) => Assert.Throws<ArgumentException>(action).Message;
    }

    [Fact]
    public void A_command_of_a_newer_version_stops_the_member_instead_of_being_skipped()
    {
        var newer = new Sum();
        newer.Register<Reset>("reset");
        StateMachineFailedException failed = Assert.Throws<StateMachineFailedException>(() => Apply(new Sum(), newer.Encode(new Reset(), Id(1)).Memory));
        Assert.Contains("'reset' has no handler", failed.Message, StringComparison.Ordinal);
    }

    private static RequestId Id(int unixMs) => new(RequestId.SessionAt(unixMs, 0));

    private static string Run(Sum machine, ICommand command, RequestId id) => Apply(machine, machine.Encode(command, id).Memory)!.ToString()!;

    internal static object? Apply(IStateMachine machine, ReadOnlyMemory<byte> command)
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(machine.Applied.Index + 1, 1), EntryKind.Command, command, WantsResult: true));
        machine.Apply(batch);
        return batch.ResultOf(0);
    }

    private static byte[] ImageOf(Sum machine)
    {
        var bytes = new MemoryStream();
        using IStateImage image = machine.Capture();
        image.WriteTo(bytes);
        return bytes.ToArray();
    }

    private static Sum Restored(Sum machine)
    {
        var restored = new Sum(machine.Limits);
        restored.Restore(new MemoryStream(ImageOf(machine)), machine.Applied);
        return restored;
    }

    private sealed record Add(int Amount) : ICommand<int>;

    private sealed record Echo(string Text) : ICommand<string>
    {
        public string Text { get; } = Text;

        public int Length => Text.Length;
    }

    private sealed record Reset : ICommand<int>;

    private sealed record Unhandled : ICommand<int>;

    [JsonSerializable(typeof(Add))]
    [JsonSerializable(typeof(Echo))]
    [JsonSerializable(typeof(Reset))]
    private sealed partial class Formats : JsonSerializerContext;

    private sealed class Sum : TypedStateMachine
    {
        public Sum(ResultRetention? limits = null)
            : base(Formats.Default, limits)
        {
            Limits = limits;
            Handle("add", (Add add) => Total += add.Amount);
            Handle("echo", (Echo echo) => echo.Text);
        }

        public ResultRetention? Limits { get; }

        public int Total { get; private set; }

        public void Register<TCommand>(string name)
            where TCommand : ICommand<int> => Handle(name, (TCommand _) => Total = 0);

        protected override object? Apply(ReadOnlySpan<byte> command) => Total += BitConverter.ToInt32(command);

        protected override void Save(Stream destination) => destination.Write(BitConverter.GetBytes(Total));

        protected override void Load(Stream source)
        {
            byte[] total = new byte[4];
            source.ReadExactly(total);
            Total = BitConverter.ToInt32(total);
        }
    }
}
