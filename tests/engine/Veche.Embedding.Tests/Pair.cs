using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>Two sums that are the same whenever somebody looks.</summary>
internal class Pair : InMemoryStateMachine
{
    public long Left { get; private set; }

    public long Right { get; private set; }

    protected override object? Apply(ReadOnlySpan<byte> command)
    {
        long amount = BitConverter.ToInt64(command);
        Left += amount;
        HalfWay(amount);
        Right += amount;
        return Left;
    }

    protected virtual void HalfWay(long amount)
    {
    }

    protected override void Save(Stream destination)
    {
        destination.Write(BitConverter.GetBytes(Left));
        destination.Write(BitConverter.GetBytes(Right));
    }

    protected override void Load(Stream source)
    {
        Span<byte> sums = stackalloc byte[16];
        source.ReadExactly(sums);
        (Left, Right) = (BitConverter.ToInt64(sums), BitConverter.ToInt64(sums[8..]));
    }
}

/// <summary>The same with a defect.</summary>
internal sealed class Fragile : Pair
{
    public const long Dreaded = 13;

    protected override void HalfWay(long amount)
    {
        if (amount == Dreaded)
        {
            throw new IOException("I do not like thirteen.");
        }
    }
}
