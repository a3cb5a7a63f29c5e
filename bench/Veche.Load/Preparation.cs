using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Load.Workloads;

namespace Veche.Load;

/// <summary>What has to be there before a load begins. Nobody counts what it costs, so it uses the ordinary client.</summary>
internal sealed class Preparation(Uri[] endpoints) : IDisposable
{
    private const int TransactionBytes = 1 << 20;
    private const int TransactionPuts = 100;
    private const int AtATime = 16;
    private const int MaxAttempts = 10;

    private readonly GrpcChannel[] _channels = [.. endpoints.Select(static endpoint => GrpcChannel.ForAddress(endpoint))];

    /// <summary>The first request of a member's life may take seconds on a slow machine; it is none of those that are counted.</summary>
    public Task WakeAsync(KeySpace keys) =>
        Task.WhenAll(_channels.Select(channel => new KV.KVClient(channel).PutAsync(new PutRequest { Key = keys.Key(0), Value = keys.Value() }).ResponseAsync));

    /// <summary>Returns when every member has applied what was put before, so that none answers or tells watchers of it later.</summary>
    public Task CatchUpAsync(KeySpace keys) =>
        Task.WhenAll(_channels.Select(channel => new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = keys.Key(0) }).ResponseAsync));

    /// <summary>Puts each key once. Returns the revision of each.</summary>
    public async Task<long[]> FillAsync(KeySpace keys, bool isShuffled)
    {
        int[] order = [.. Enumerable.Range(0, keys.Count)];
        if (isShuffled)
        {
            new Random(1).Shuffle(order);
        }

        long[] revisions = new long[keys.Count];
        int size = Math.Clamp(TransactionBytes / (keys.ValueBytes + 100), 1, TransactionPuts);
        await Parallel.ForEachAsync(order.Chunk(size), new ParallelOptions { MaxDegreeOfParallelism = AtATime }, async (numbers, cancel) =>
        {
            var request = new TxnRequest
            {
                Success = { numbers.Select(number => new RequestOp { RequestPut = new PutRequest { Key = keys.Key(number), Value = keys.Value(number) } }) },
            };
            TxnResponse response = await PutAsync(new KV.KVClient(_channels[numbers[0] / size % _channels.Length]), request, cancel);
            foreach (int number in numbers)
            {
                revisions[number] = response.Header.Revision;
            }
        });
        return revisions;
    }

    public async Task<long[]> GrantAsync(int count)
    {
        long[] leases = new long[count];
        await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = AtATime }, async (i, cancel) =>
            leases[i] = (await new Lease.LeaseClient(_channels[i % _channels.Length]).LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 }, cancellationToken: cancel)).ID);
        return leases;
    }

    public void Dispose()
    {
        foreach (GrpcChannel channel in _channels)
        {
            channel.Dispose();
        }
    }

    /// <summary>Gigabytes at full speed can stall a cluster until requests time out. Putting the same values again does no harm.</summary>
    private static async Task<TxnResponse> PutAsync(KV.KVClient client, TxnRequest puts, CancellationToken cancel)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await client.TxnAsync(puts, cancellationToken: cancel);
            }
            catch (RpcException exception) when (exception.StatusCode == StatusCode.Unavailable && attempt < MaxAttempts)
            {
                await Console.Error.WriteLineAsync($"filling: {exception.Status.Detail}; retrying");
                await Task.Delay(TimeSpan.FromSeconds(1), cancel);
            }
        }
    }
}
