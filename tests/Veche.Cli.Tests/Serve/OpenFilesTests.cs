using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Veche.Cli.Tests.Serve;

/// <summary>A member that could open no more files would be ended by the runtime, so clients cannot take all of them.</summary>
[Trait("Category", "Slow")]
public sealed class OpenFilesTests
{
    private const int Limit = 1024;

    [Fact]
    public async Task More_clients_than_files_do_not_end_a_member()
    {
        int[] ports = TestPorts.Free(2);
        using ChildProcess member = ChildProcess.Shell(
            "ulimit -n $0; exec dotnet \"$1\" serve --listen-client-urls http://127.0.0.1:$2 --advertise-client-urls http://127.0.0.1:$2 --listen-peer-urls http://127.0.0.1:$3 --initial-advertise-peer-urls http://127.0.0.1:$3 --initial-cluster default=http://127.0.0.1:$3 --memory",
            Limit.ToString(CultureInfo.InvariantCulture),
            ChildProcess.Program,
            ports[0].ToString(CultureInfo.InvariantCulture),
            ports[1].ToString(CultureInfo.InvariantCulture));
        await ChildProcess.LineWithAsync(member.Error, "ready to serve client requests");
        List<Socket> clients = [];
        try
        {
            for (int i = 0; i < Limit + 100; i++)
            {
                var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                clients.Add(client);
                await client.ConnectAsync(new IPEndPoint(IPAddress.Loopback, ports[0]));
            }

            // The last ones were let in by the system alone, and are closed: then all before them have been looked at.
            Assert.Equal(0, await ReadAsync(clients[^1]));
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }

        Assert.Equal(0, await member.TerminateAsync());
    }

    /// <summary>0 for a connection that the other side has closed, in order or not.</summary>
    private static async Task<int> ReadAsync(Socket client)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        try
        {
            return await client.ReceiveAsync(new byte[1], SocketFlags.None, limit.Token);
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionReset)
        {
            return 0;
        }
    }
}
