using Grpc.Core;

namespace Veche.Proxy;

/// <summary>Tells everything in a proxy when it stops.</summary>
internal sealed class ProxyLife : IDisposable
{
    private readonly CancellationTokenSource _stop = new();

    public CancellationToken Stopping => _stop.Token;

    /// <exception cref="RpcException">It does: clients take this for a reason to go on elsewhere.</exception>
    public void ThrowIfStopping()
    {
        if (_stop.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "veche: the proxy is stopping"));
        }
    }

    public Task StopAsync() => _stop.CancelAsync();

    public void Dispose() => _stop.Dispose();
}
