using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Veche.Hosting.Peers;

namespace Veche.Hosting.Tests;

/// <summary>A way out to another member, and its end.</summary>
public sealed class PeerConnectionTests
{
    [Fact]
    public async Task Who_sends_on_a_connection_that_was_given_up_is_told_by_its_stream_and_not_before()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint);
        using var connection = new PeerConnection(socket, new NetworkStream(socket), plain: true);
        Assert.Equal(3, connection.TrySendNow(new byte[] { 1, 2, 3 }));
        connection.Abort();
        Assert.Equal(0, connection.TrySendNow(new byte[] { 4 }));
        await Assert.ThrowsAnyAsync<Exception>(async () => await connection.Stream.WriteAsync(new byte[] { 4 }));
    }

    [Fact]
    public async Task Under_TLS_small_messages_leave_on_the_senders_thread_until_one_has_to_wait_and_none_overtakes_it()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 4, resumeWriterThreshold: 1));
        using var connection = new PeerConnection(socket, pipe.Writer.AsStream(), plain: false);
        Assert.Equal(0, connection.TrySendNow(new byte[100_000]));
        Assert.Equal([2, 2, 0], new byte[][] { [1, 2], [3, 4], [5] }.Select(message => connection.TrySendNow(message)));

        Task rest = connection.SendAsync(new byte[] { 5 }, CancellationToken.None);
        ReadResult first = await pipe.Reader.ReadAsync();
        Assert.Equal([1, 2, 3, 4], first.Buffer.ToArray());
        pipe.Reader.AdvanceTo(first.Buffer.End);
        await rest;
        Assert.Equal([5], (await pipe.Reader.ReadAsync()).Buffer.ToArray());
    }
}
