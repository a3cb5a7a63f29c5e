using Google.Protobuf;
using Veche.Api;

namespace Veche.Server.Tests.Direct;

/// <summary>
/// What a call leaves for the garbage collector, which takes a good part of a busy member's time. The whole process is counted, and
/// timers add more the slower the machine is, so the least of many short windows counts.
/// </summary>
[Collection(nameof(AllocationTests))]
[CollectionDefinition(nameof(AllocationTests), DisableParallelization = true)]
public sealed class AllocationTests
{
    /// <summary>At most 15 % more than they make.</summary>
    private const int MostForPut = 4100;

    private const int MostForRead = 1560;
    private const int WarmUp = 500;
    private const int Windows = 100;
    private const int Rounds = 5;

    [Fact]
    public async Task A_put_and_a_range_make_few_objects()
    {
        await using VecheServer server = await QuickServer.StartAsync();
        long put = BytesOf(server, "Put", new PutRequest { Key = B("a"), Value = ByteString.CopyFrom(new byte[256]) });
        long read = BytesOf(server, "Range", new RangeRequest { Key = B("a"), Serializable = true });
        Assert.True(put < MostForPut && read < MostForRead, $"a put makes {put} bytes of objects, a read {read}");
    }

    private static long BytesOf(VecheServer server, string method, IMessage request)
    {
        using var calls = new SteadyCalls(server.ClientAddresses[0], method, TwoWays.Framed(request));
        calls.Run(WarmUp);
        return Enumerable.Range(0, Windows).Min(_ =>
        {
            long before = GC.GetTotalAllocatedBytes(precise: true);
            calls.Run(Rounds);
            return (GC.GetTotalAllocatedBytes(precise: true) - before) / (Rounds * SteadyCalls.AtOnce);
        });
    }
}
