using System.Net;
using System.Net.Sockets;
using Veche.Hosting.Peers;
using Veche.Log;

namespace Veche.Hosting.Tests;

public sealed class HostSocketTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_socket_file_is_replaced_only_when_it_has_no_listener_and_no_data()
    {
        string path = Path.Combine(_directory, "s");
        Socket Bind() => HostSockets.Bind(new UnixDomainSocketEndPoint(path), reusePort: true);
        File.WriteAllText(path, "x");
        Assert.Throws<SocketException>(Bind);
        Assert.Equal("x", File.ReadAllText(path));
        File.Delete(path);

        using Socket dead = Bind(), live = Bind();
        live.Listen();
        Assert.Throws<SocketException>(Bind);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_port_is_shared_only_on_request_and_a_failed_start_releases_its_directory(bool reusesPort)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux shares ports.");
        await using var cluster = new HostCluster(1, _directory) { Configure = options => options with { ReusePort = reusesPort, LogSegmentBytes = 8 << 10 } };
        using Socket other = HostSockets.Bind(cluster.OptionsOf(1).Listen[0], reusePort: true);
        other.Listen();
        Assert.Equal(reusesPort ? null : typeof(HostStartException), Record.Exception(() => cluster.Start(1))?.GetType());
        Assert.Equal(reusesPort, Record.Exception(() => new RealDisk(cluster.OptionsOf(1).DataDirectory!).Dispose()) is IOException);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_peers_stream_moves_the_given_part_of_an_array_on_its_thread_and_after_leaving_it(bool leavesThread)
    {
        using Socket listening = HostSockets.Bind(new IPEndPoint(IPAddress.Loopback, 0)), near = new(SocketType.Stream, ProtocolType.Tcp);
        listening.Listen();
        await near.ConnectAsync(listening.LocalEndPoint!);
        using Socket far = await listening.AcceptAsync();
        await using ThreadStream writer = new(near), reader = new(far);
        Array.ForEach<ThreadStream>(leavesThread ? [writer, reader] : [], static stream => stream.LeaveThread());

        byte[] sent = [1, 2, 3, 4], received = new byte[5];
        Func<byte[], int, int, Task> write = writer.WriteAsync;
        Func<byte[], int, int, Task<int>> read = reader.ReadAsync;
        writer.Write(sent, 2, 1);
        await write(sent, 3, 1);
        near.Shutdown(SocketShutdown.Send);
        Assert.Equal((1, 1, -1), (reader.Read(received, 2, 1), await read(received, 0, 1), reader.ReadByte()));
        Assert.Equal([4, 0, 3, 0, 0], received);
    }
}
