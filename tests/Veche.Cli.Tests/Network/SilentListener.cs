using System.Net;
using System.Net.Sockets;

namespace Veche.Cli.Tests.Network;

/// <summary>A loopback address that drops packets: its backlog is full, and it accepts nothing.</summary>
internal sealed class SilentListener : IDisposable
{
    private readonly Socket _listener;
    private readonly Socket _waiting;

    public SilentListener(IPEndPoint address)
    {
        Platform.NeedsLinux("a full backlog that drops packets");
        _listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _waiting = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _listener.Bind(address);
        _listener.Listen(0);
        _waiting.Connect(Address);
        _listener.Poll(-1, SelectMode.SelectRead);
    }

    public EndPoint Address => _listener.LocalEndPoint!;

    public void Dispose()
    {
        _waiting.Dispose();
        _listener.Dispose();
    }
}
