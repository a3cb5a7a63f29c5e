using Veche.Replica;

namespace Veche.Simulation.Embedded;

/// <summary>A typed state machine in two releases. From version 2 on, a payment costs 1. A payment of 0 stands for a command that frees space.</summary>
internal sealed class Till : TypedStateMachine, IStateMachine
{
    private long _totalBefore;

    public Till(int version)
        : base(new Numbers(), new ResultRetention(MaxSessions: 8))
    {
        CodeVersion = version;
        Handle("pay", (Pay pay) =>
        {
            Total += pay.Amount - (ActiveVersion >= 2 ? 1 : 0);
            Paid?.Invoke(pay.Amount);
            return Total;
        });
    }

    public sealed record Pay(long Amount) : ICommand<long>;

    public override int CodeVersion { get; }

    public long Total { get; set; }

    /// <summary>Runs within the handler, after the change.</summary>
    public Action<long>? Paid { get; set; }

    public bool MayUseReserve(ReadOnlyMemory<byte> command) => command.Span.EndsWith(new byte[sizeof(long)]);

    internal override void BeginChange() => _totalBefore = Total;

    internal override bool TryRollBack()
    {
        Total = _totalBefore;
        return true;
    }

    protected override void Save(Stream destination) => destination.Write(BitConverter.GetBytes(Total));

    protected override void Load(Stream source)
    {
        using var reader = new BinaryReader(source);
        Total = reader.ReadInt64();
    }

    private sealed class Numbers : ICommandSerializer
    {
        public void Require<T>() => ArgumentOutOfRangeException.ThrowIfEqual(typeof(T) == typeof(Pay) || typeof(T) == typeof(long), false);

        public byte[] Serialize<T>(T value) => BitConverter.GetBytes(value is Pay pay ? pay.Amount : (long)(object)value!);

        public T Deserialize<T>(ReadOnlySpan<byte> bytes) => new Pay(BitConverter.ToInt64(bytes)) is T pay ? pay : (T)(object)BitConverter.ToInt64(bytes);
    }
}
