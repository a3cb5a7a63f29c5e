using Grpc.Core;
using Veche.Api;

namespace Veche.Server.Tests;

/// <summary>Watches and keep-alives retry at another member only after an <see cref="RpcException"/>.</summary>
public sealed class RequestStreamsTests
{
    [Fact]
    public async Task A_connection_that_is_reset_during_a_write_is_unavailable()
    {
        RpcException failure = await Assert.ThrowsAsync<RpcException>(() => new ResetStream().SendAsync(new WatchRequest(), CancellationToken.None));
        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
    }

    private sealed class ResetStream : IClientStreamWriter<WatchRequest>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(WatchRequest message) => Task.FromException(new IOException("The request was aborted."));

        public Task CompleteAsync() => throw new NotSupportedException();
    }
}
