using System.Net;
using System.Net.Sockets;

namespace Veche.Cli.Tests.Client;

public sealed class AutopilotWaitTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_long_wait_replaces_a_connection_that_does_not_answer()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var shell = ChildProcess.Shell(
            $"exec dotnet \"$0\" autopilot wait --timeout=1h --endpoints=http://{listener.LocalEndpoint}", ChildProcess.Program);
        using Socket silent = await listener.AcceptSocketAsync(TestContext.Current.CancellationToken);
        using Socket next = await listener.AcceptSocketAsync(TestContext.Current.CancellationToken);
        Assert.Equal(1, await next.ReceiveAsync(new byte[1], TestContext.Current.CancellationToken));
    }
}
