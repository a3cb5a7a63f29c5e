using System.Globalization;
using Veche.Lab.Worlds;
using Veche.Simulation;

namespace Veche.Lab.Clients;

/// <summary>
/// A client that reads, writes and changes registers, one request after the other. There are few of them, so that clients meet; and each value is written
/// once, so that it is known who wrote what was read.
/// </summary>
internal sealed class RegisterWork(LabWorld world, LabClient client, Workload workload, SimulationRandom random)
{
    private const int Registers = 2;

    /// <summary>What this client has read last, for the next compare-and-set.</summary>
    private readonly string?[] _known = new string?[Registers];
    private int _written;

    /// <summary>Goes on until it is over.</summary>
    public void Next(Func<bool> isOver, long afterNs = 0) => world.Later(afterNs, () =>
    {
        if (!isOver())
        {
            int register = random.Below(Registers);
            int luck = random.Below(10);
            RequestKind kind = luck < 5 || (_known[register] is null && luck > 6) ? RequestKind.Read
                : luck < 7 || !workload.HasCompareAndSet ? RequestKind.Write
                : RequestKind.CompareAndSet;
            Do(kind, register, () => Next(isOver, workload.IntervalAt(world.NowNs)));
        }
    });

    private void Do(RequestKind kind, int register, Action then)
    {
        string key = string.Create(CultureInfo.InvariantCulture, $"register{register + 1}");
        string value = kind == RequestKind.Read ? string.Empty : string.Create(CultureInfo.InvariantCulture, $"{client.Number}{++_written:0000}");
        string? expected = kind == RequestKind.CompareAndSet ? _known[register] : null;
        client.Do(new Operation(Origin.Registers, kind, key, value, expected), answer =>
        {
            if (answer.Kind == AnswerKind.Done)
            {
                _known[register] = kind == RequestKind.Read ? answer.Value : value;
            }

            then();
        });
    }
}
