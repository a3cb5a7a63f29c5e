using System.Text;
using System.Text.Json.Serialization;
using Veche.Raft;

namespace Veche.Replica.Tests.Typed;

internal sealed record Deposit(int Amount) : ICommand<int>;

internal sealed record Holdings(int Total);

[JsonSerializable(typeof(Deposit)), JsonSerializable(typeof(Holdings))]
internal sealed partial class DepositFormats : JsonSerializerContext;

/// <summary>A release of an application with an immutable state, which the test puts together.</summary>
internal sealed class Release<TState>(TState initial, JsonSerializerContext formats, int version = 1) : ImmutableStateMachine<TState>(initial, formats)
{
    public override int CodeVersion => version;

    public TState Set(TState state) => State = state;

    public Release<TState> On<TCommand, TResult>(string name, Func<TCommand, TResult> apply)
        where TCommand : ICommand<TResult>
    {
        Handle(name, apply);
        return this;
    }

    public Release<TState> Migrating(int to)
    {
        MigrateTo(to, static () => { });
        return this;
    }

    public Release<TState> Allowing(int since, string path)
    {
        AllowChange(since, path);
        return this;
    }
}

/// <summary>A total with a <c>Save</c> of its own, which is one digit. A negative amount throws.</summary>
internal sealed class Till : TypedStateMachine
{
    public Till(int version = 1, int oldest = 1, ResultRetention? limits = null, bool isJson = true)
        : base(isJson ? JsonCommandSerializer.For(DepositFormats.Default) : new OpaqueSerializer(), limits)
    {
        CodeVersion = version;
        OldestCodeVersion = oldest;
        Handle("deposit", (Deposit deposit) => Add(deposit.Amount));
    }

    public override int CodeVersion { get; }

    public override int OldestCodeVersion { get; }

    public int Total { get; private set; }

    /// <summary>Saved after the total, and not loaded.</summary>
    public Func<string> Trailer { get; init; } = static () => "";

    public bool CanRollBack { get; init; }

    public List<string> Calls { get; } = [];

    public Till Migrating(int to, Action migrate)
    {
        MigrateTo(to, migrate);
        return this;
    }

    public Till Allowing(int since, string path)
    {
        AllowChange(since, path);
        return this;
    }

    internal override void BeginChange() => Calls.Add("begin");

    internal override void EndChange() => Calls.Add("end");

    internal override bool TryRollBack() => CanRollBack;

    protected override object? Apply(ReadOnlySpan<byte> command) => Add((sbyte)command[0]);

    protected override void Save(Stream destination) => destination.Write(Encoding.UTF8.GetBytes($"{Total}{Trailer()}"));

    protected override void Load(Stream source) => Total = source.ReadByte() - '0';

    private int Add(int amount) => Total += amount < 0 ? throw new OverflowException() : amount;

    /// <summary>The engine does not know that this is JSON.</summary>
    private sealed class OpaqueSerializer : ICommandSerializer
    {
        private readonly JsonCommandSerializer _json = JsonCommandSerializer.For(DepositFormats.Default);

        public void Require<T>() => _json.Require<T>();

        public byte[] Serialize<T>(T value) => _json.Serialize(value);

        public T Deserialize<T>(ReadOnlySpan<byte> bytes) => _json.Deserialize<T>(bytes);
    }
}

internal static class Releases
{
    public static RequestId Request(long unixMs) => new(RequestId.SessionAt(unixMs, 0));

    public static CommandBuffer Command(string name, string json, long request = 1) =>
        CommandEnvelope.Write(Request(request), new ResultRetention(), Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(json));

    public static CommandBuffer DepositOf(int amount, long request = 1) => Command("deposit", FormattableString.Invariant($"{{\"Amount\":{amount}}}"), request);

    public static CommandBuffer ActivationOf(Capabilities what) => CommandEnvelope.Write(default, new ResultRetention(), name: [], what.ToBytes());

    public static ApplyBatch BatchAfter(long index, params CommandBuffer[] commands)
    {
        var batch = new ApplyBatch();
        Array.ForEach(commands, command => batch.Add(new Committed(new LogPosition(++index, 7), EntryKind.Command, command.Memory, WantsResult: true)));
        return batch;
    }

    /// <summary>Applies the commands in one batch, and lists their outcomes.</summary>
    public static string Feed(this TypedStateMachine code, params CommandBuffer[] commands)
    {
        ApplyBatch batch = BatchAfter(code.Applied.Index, commands);
        code.Apply(batch);
        return string.Join(", ", Enumerable.Range(0, batch.Count).Select(batch.ResultOf));
    }

    public static void FeedSkipped(this TypedStateMachine code, CommandBuffer command)
    {
        ApplyBatch batch = BatchAfter(code.Applied.Index, command);
        batch.Skip(0, cause: null);
        code.Apply(batch);
    }

    public static T Activated<T>(this T code, int? version = null)
        where T : TypedStateMachine
    {
        code.Feed(ActivationOf(new Capabilities(version ?? code.CodeVersion, code.Own.Names)));
        return code;
    }

    public static MemoryStream Snapshot(this TypedStateMachine code)
    {
        var bytes = new MemoryStream();
        using IStateImage image = code.Capture();
        image.WriteTo(bytes);
        bytes.Position = 0;
        return bytes;
    }

    public static T RestoredFrom<T>(this T code, TypedStateMachine other)
        where T : TypedStateMachine
    {
        code.Restore(other.Snapshot(), other.Applied);
        return code;
    }

    public static void AssertBegins(string start, string? text) => Assert.StartsWith(start, text, StringComparison.Ordinal);
}
