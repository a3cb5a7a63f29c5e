using System.Globalization;
using System.Text;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Testing.Tests;

/// <summary>Commands are plain bytes: a deposit is its amount as text. The balance is only shown by a method.</summary>
internal class Account : InMemoryStateMachine
{
    private long _balance;

    public static byte[] Encode(int amount) => Encoding.ASCII.GetBytes(amount.ToString(CultureInfo.InvariantCulture));

    public long GetBalance() => _balance;

    protected override object? Apply(ReadOnlySpan<byte> command) => Deposit(long.Parse(command, CultureInfo.InvariantCulture));

    protected virtual object? Deposit(long amount) => _balance += amount;

    protected override void Save(Stream destination) => destination.Write(BitConverter.GetBytes(_balance));

    protected override void Load(Stream source) => _balance = new BinaryReader(source).ReadInt64();
}

/// <summary>An <see cref="IStateMachine"/> of its own, which keeps a sum in a file. Without a directory it only claims to.</summary>
internal class FileCounter : IStateMachine
{
    private readonly string? _path;

    public FileCounter(string? directory)
    {
        _path = directory is null ? null : Path.Combine(directory, "counter");
        if (File.Exists(_path))
        {
            byte[] bytes = File.ReadAllBytes(_path);
            (Sum, Applied) = (BitConverter.ToInt64(bytes), new LogPosition(BitConverter.ToInt64(bytes, 8), BitConverter.ToInt64(bytes, 16)));
            DurableIndex = Applied.Index;
        }
    }

    public long Sum { get; private set; }

    public LogPosition Applied { get; protected set; }

    public bool IsDurable => true;

    public long DurableIndex { get; private set; }

    public virtual void Apply(ApplyBatch batch)
    {
        for (int i = 0; i < batch.Count; i++)
        {
            if (Counts(batch.Entries[i]))
            {
                Sum += batch.Entries[i].Data.Span[0];
                batch.SetResult(i, batch.Entries[i].WantsResult ? Sum : null);
            }
        }

        Applied = batch.Last;
    }

    public void Flush()
    {
        Write(Applied);
        DurableIndex = Applied.Index;
    }

    public IStateImage Capture() => new Image(Sum, Applied);

    public void Restore(Stream image, LogPosition applied) => (Sum, Applied) = (new BinaryReader(image).ReadInt64(), applied);

    protected virtual bool Counts(Committed entry) => entry.Kind == EntryKind.Command;

    protected void Write(LogPosition position)
    {
        if (_path is not null)
        {
            File.WriteAllBytes(_path, [.. BitConverter.GetBytes(Sum), .. BitConverter.GetBytes(position.Index), .. BitConverter.GetBytes(position.Term)]);
        }
    }

    private sealed record Image(long Sum, LogPosition Applied) : IStateImage
    {
        public void WriteTo(Stream destination) => destination.Write(BitConverter.GetBytes(Sum));

        public void Dispose()
        {
            // It holds a copy of one number.
        }
    }
}

internal static class Simulations
{
    public static Simulator<T> OfWarehouse<T>()
        where T : Warehouse, new() => Simulator.For(static () => new T()).Commands(Warehouse.Generate);

    public static Simulator<T> OfAccount<T>()
        where T : Account, new() => Simulator.For(static () => new T()).Commands(static client => client.Random.Next(1, 100), Account.Encode);

    public static Simulator<FileCounter> OfCounter(Func<SimulatedMember, FileCounter> create) =>
        Simulator.For(create).Commands(static client => [(byte)client.Random.Next(1, 9)]);

    /// <summary>Runs a simulation that must fail, and checks what its message tells the user.</summary>
    public static SimulationFailedException Fails<T>(this Simulator<T> simulator, SimulationFailure failure, params string[] says)
        where T : class, IStateMachine
    {
        SimulationFailedException failed = Assert.Throws<SimulationFailedException>(() => simulator.Run());
        TestContext.Current.TestOutputHelper!.WriteLine(failed.Message);
        Assert.True(failed.Failure == failure && says.All(failed.Message.Contains), failed.Message);
        return failed;
    }

    public static int CountApplies(this SimulationFailedException failed) =>
        failed.History.Count(static line => line.Contains(" applies ", StringComparison.Ordinal));
}
