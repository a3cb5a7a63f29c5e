using Google.Protobuf;
using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Tests;

/// <summary>A client's stream of watches.</summary>
internal sealed class TestWatch(CallInvoker invoker, Metadata? headers = null) : IDisposable
{
    private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _call = new Watch.WatchClient(invoker).Watch(headers);

    /// <summary>Begins a watch, and says what it was answered.</summary>
    public async Task<WatchResponse> CreateAsync(string key, string end = "", long start = 0, Action<WatchCreateRequest>? more = null)
    {
        var create = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end), StartRevision = start };
        more?.Invoke(create);
        await _call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create });
        return await NextAsync();
    }

    public Task SendAsync(WatchRequest request) => _call.RequestStream.WriteAsync(request);

    public async Task<WatchResponse> NextAsync()
    {
        Assert.True(await _call.ResponseStream.MoveNext(CancellationToken.None));
        return _call.ResponseStream.Current;
    }

    /// <summary>The values of the next events.</summary>
    public async Task<List<string>> ValuesAsync(int count)
    {
        List<string> values = [];
        while (values.Count < count)
        {
            values.AddRange((await NextAsync()).Events.Select(static happened => happened.Kv.Value.ToStringUtf8()));
        }

        return values;
    }

    public void Dispose() => _call.Dispose();
}
