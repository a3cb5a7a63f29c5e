using System.Net;
using System.Net.Sockets;
using Veche.Server.Options;
using Veche.Server.Start;

namespace Veche.Server.Tests.Start;

public sealed class ListenCheckTests
{
    /// <summary>It would be reset at once, which clients take worse than a refusal: .NET's throws an exception that it does not document.</summary>
    [Fact]
    public async Task No_client_is_connected_to_a_member_that_only_tries_its_port()
    {
        int port = TestPorts.Free();
        ServerOptions options = Options("http://127.0.0.1:0", $"http://127.0.0.1:{port}");
        Task checking = Task.Run(
            () =>
            {
                for (int i = 0; i < 5000; i++)
                {
                    ListenCheck.Run(options);
                }
            },
            TestContext.Current.CancellationToken);
        do
        {
            using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            Assert.Equal(SocketError.ConnectionRefused, Assert.Throws<SocketException>(() => client.Connect(IPAddress.Loopback, port)).SocketErrorCode);
        }
        while (!checking.IsCompleted);
        await checking;
    }

    [Theory]
    [InlineData("http://127.0.0.1:PORT", "http://localhost:PORT", true)]
    [InlineData("http://0.0.0.0:PORT", "http://127.0.0.1:PORT", true)]
    [InlineData("http://127.0.0.1:PORT", "http://0.0.0.0:PORT", true)]
    [InlineData("http://127.0.0.1:PORT", "http://[::]:PORT", true)]
    [InlineData("unix://veche-PORT.sock", "unix://veche-PORT.sock", true)]
    [InlineData("unix://veche-PORT.sock", "http://127.0.0.1:PORT", false)]
    [InlineData("http://127.0.0.1:0", "http://127.0.0.1:0", false)]
    public void Two_settings_may_not_name_one_place(string peers, string clients, bool isRefused)
    {
        string port = $"{TestPorts.Free()}";
        ServerOptions options = Options(peers.Replace("PORT", port, StringComparison.Ordinal), clients.Replace("PORT", port, StringComparison.Ordinal));
        Exception? refused = Record.Exception(() => ListenCheck.Run(options));
        Assert.Equal(isRefused ? SocketError.AddressAlreadyInUse : null, (SocketError?)((SocketException?)refused?.InnerException)?.SocketErrorCode);
        Assert.Equal(isRefused, refused is ServerStartException);
    }

    private static ServerOptions Options(string peers, string clients) => new() { ListenPeerUrls = [new Uri(peers)], ListenClientUrls = [new Uri(clients)] };
}
