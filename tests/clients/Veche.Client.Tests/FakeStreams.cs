using Grpc.Core;
using Veche.Api;

namespace Veche.Client.Tests;

/// <summary>The watches of a <see cref="FakeMember"/>.</summary>
internal sealed class FakeWatches : Watch.WatchBase
{
    private int _streams;

    /// <summary>What a stream is sent before it ends, by the start revision that it asks for and the number of streams before it.</summary>
    public Func<long, int, WatchResponse[]> Script { get; set; } = static (_, _) => [];

    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchResponse> responseStream, ServerCallContext context)
    {
        await requestStream.MoveNext();
        foreach (WatchResponse response in Script(requestStream.Current.CreateRequest.StartRevision, Interlocked.Increment(ref _streams) - 1))
        {
            await responseStream.WriteAsync(response);
        }
    }
}

/// <summary>The leases of a <see cref="FakeMember"/>. Each lives three seconds.</summary>
internal sealed class FakeLeases : Lease.LeaseBase
{
    public const int TimeToLiveSeconds = 3;

    /// <summary>Called before each answer, with "grant" or "keep-alive".</summary>
    public Action<string> Answering { get; set; } = static _ => { };

    public override Task<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request, ServerCallContext context)
    {
        Answering("grant");
        return Task.FromResult(new LeaseGrantResponse { Header = new ResponseHeader(), ID = 1, TTL = TimeToLiveSeconds });
    }

    public override async Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream, IServerStreamWriter<LeaseKeepAliveResponse> responseStream, ServerCallContext context)
    {
        await requestStream.MoveNext();
        Answering("keep-alive");
        await responseStream.WriteAsync(new LeaseKeepAliveResponse { ID = 1, TTL = TimeToLiveSeconds });
    }
}

/// <summary>The snapshots of a <see cref="FakeMember"/>.</summary>
internal sealed class FakeMaintenance : Maintenance.MaintenanceBase
{
    /// <summary>The messages of a snapshot; at null the stream fails.</summary>
    public byte[]?[] Pieces { get; set; } = [];

    public override async Task Snapshot(SnapshotRequest request, IServerStreamWriter<SnapshotResponse> responseStream, ServerCallContext context)
    {
        foreach (byte[]? piece in Pieces)
        {
            byte[] blob = piece ?? throw new RpcException(new Status(StatusCode.Unavailable, "etcdserver: server stopped"));
            await responseStream.WriteAsync(new SnapshotResponse { Blob = Google.Protobuf.ByteString.CopyFrom(blob) });
        }
    }
}
