using Google.Protobuf;
using Veche.Api;
using Veche.Load.Wire;

namespace Veche.Server.Tests;

/// <summary>What a put takes, as a count that does not depend on how busy the machine is. Alone in the process, where everything is counted.</summary>
[Collection(nameof(PutCostTests))]
[CollectionDefinition(nameof(PutCostTests), DisableParallelization = true)]
public sealed class PutCostTests : IDisposable
{
    private const int Windows = 100;
    private const int Puts = 5;

    /// <summary>About one and a half times what was counted.</summary>
    private const int MostBytes = 7_400;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-cost-").FullName;

    /// <summary>
    /// One after the other, so that none shares with others what a batch takes. Collecting what a put leaves behind costs more than making it.
    /// </summary>
    [Fact]
    public async Task A_put_allocates_little_on_the_leader()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions
        {
            Configure = member => member with { Memory = false, DataDirectory = _directory }
        });
        long bytes = AllocatedByPuts(new Uri(cluster.Endpoints[0])) / Puts;
        TestContext.Current.TestOutputHelper?.WriteLine($"{bytes} bytes for each put");
        Assert.InRange(bytes, 1, MostBytes);
    }

    /// <summary>The client on which comparisons rest sees an error where there is one.</summary>
    [Fact]
    public async Task The_client_that_measures_sees_errors()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        using var connection = new Connection(new Uri(cluster.Endpoints[0]), []);
        Assert.Equal(0, Ask(connection, "/etcdserverpb.KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8("a") }.ToByteArray()));
        Assert.Equal((int)Grpc.Core.StatusCode.InvalidArgument, Ask(connection, "/etcdserverpb.KV/Put", []));
        Assert.Equal((int)Grpc.Core.StatusCode.Unimplemented, Ask(connection, "/etcdserverpb.KV/Nothing", []));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    /// <summary>By all threads but this one, which is the client, in the window to which timers added least.</summary>
    private static long AllocatedByPuts(Uri endpoint)
    {
        using var connection = new Connection(endpoint, []);
        byte[] put = new PutRequest { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFrom(new byte[256]) }.ToByteArray();
        return Enumerable.Range(0, Windows).Min(_ =>
        {
            long before = AllocatedByOthers();
            for (int i = 0; i < Puts; i++)
            {
                Assert.Equal(0, Ask(connection, "/etcdserverpb.KV/Put", put));
            }

            return AllocatedByOthers() - before;
        });
    }

    private static long AllocatedByOthers() => GC.GetTotalAllocatedBytes(precise: true) - GC.GetAllocatedBytesForCurrentThread();

    private static int Ask(Connection connection, string method, byte[] message)
    {
        var call = new OneCall();
        connection.Open(call, method, message, isLast: true);
        connection.Flush();
        while (call.Status is null)
        {
            connection.Receive();
        }

        return call.Status.Value;
    }

    private sealed class OneCall : Call
    {
        public int? Status { get; private set; }

        protected override bool IsRead => false;

        public override void OnEnd(int status) => Status = status;

        protected override void OnMessage(ReadOnlySpan<byte> message, int length)
        {
        }
    }
}
