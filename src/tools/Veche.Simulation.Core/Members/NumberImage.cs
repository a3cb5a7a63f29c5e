using Veche.Raft;
using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>The image of a state that one number stands for.</summary>
internal sealed class NumberImage(LogPosition applied, long number, Action? writing = null) : IStateImage
{
    public LogPosition Applied => applied;

    public static long Read(Stream image)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        image.ReadExactly(bytes);
        return BitConverter.ToInt64(bytes);
    }

    public void WriteTo(Stream destination)
    {
        writing?.Invoke();
        destination.Write(BitConverter.GetBytes(number));
    }

    public void Dispose()
    {
        // It pins nothing.
    }
}
