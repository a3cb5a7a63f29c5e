using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Veche.Proxy.Tests.Gateway;

/// <summary>Says its name to whoever connects, then sends back what it is sent, and ends when the other side has.</summary>
internal sealed class NamedServer : IDisposable
{
    private readonly TcpListener _listener;

    public NamedServer(string name, int port)
    {
        _listener = new TcpListener(IPAddress.Loopback, port);
        _listener.Start();
        Address = $"127.0.0.1:{port}";
        _ = RunAsync(name);
    }

    public string Address { get; }

    public void Dispose() => _listener.Dispose();

    private async Task RunAsync(string name)
    {
        try
        {
            while (true)
            {
                _ = ServeAsync(await _listener.AcceptSocketAsync(), name);
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The test has stopped it.
        }
    }

    private static async Task ServeAsync(Socket client, string name)
    {
        using (client)
        await using (var stream = new NetworkStream(client))
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes(name));
            await stream.CopyToAsync(stream);
            await stream.WriteAsync("."u8.ToArray());
        }
    }
}
