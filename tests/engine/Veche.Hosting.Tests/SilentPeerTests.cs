using System.IO.Pipes;
using System.Net.Sockets;
using Veche.Hosting.Peers;

namespace Veche.Hosting.Tests;

/// <summary>Members that are gone, or hang, without having said so.</summary>
public sealed class SilentPeerTests
{
    [Fact]
    public void Who_only_reads_asks_whether_the_other_machine_is_still_there()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        PeerSockets.DetectGonePeers(socket, 5000);
        Assert.NotEqual(0, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(1, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
        Assert.Equal(1, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval));
    }

    [Fact]
    public async Task A_snapshot_of_which_nothing_more_comes_is_given_up()
    {
        using var silent = new AnonymousPipeServerStream(PipeDirection.In);
        IOException given = await Assert.ThrowsAsync<IOException>(() =>
            SnapshotTransfer.ReadWithinAsync(TimeSpan.FromMilliseconds(1), silent, new byte[1], TestContext.Current.CancellationToken));
        Assert.Contains("said nothing", given.Message, StringComparison.Ordinal);
    }
}
