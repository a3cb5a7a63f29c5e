using System.Net.Sockets;
using System.Text;

namespace Veche.Server.Tests.Http;

/// <summary>Clients name whom they believe to speak to in many ways; etcd does not look at it.</summary>
public sealed class AuthorityTests : IAsyncLifetime
{
    /// <summary>
    /// What clients send: etcd's for Go from 3.5.0 on and before, those of gRPC in C++ and Python with several addresses or a socket file, and
    /// what people put into a setting.
    /// </summary>
    private static readonly string[] Authorities =
    [
        "localhost:2379", "[::1]:2379", "#initially=[https://127.0.0.1:2379;https://10.0.0.1:2379]", "#initially=[http://a]", "http://127.0.0.1:2379",
        "127.0.0.1:1,127.0.0.1:2", "unix:/run/etcd.sock", "/run/etcd.sock",
        "%2Frun%2Fetcd.sock", "", ":2379", "@", "a@b", "etcd-endpoints://0xc0001/a", "a b", "h:port", "[::1", "me\u00df:1", "{\"^`|~<>\\}", "_", "a:",
        new('a', 4000), new('[', 4000),
    ];

    private VecheServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await QuickServer.StartAsync();

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData(1, 10)]
    [InlineData(11, 40, Traits = ["Category", "Slow"])]
    public async Task Every_authority_is_accepted_in_every_form_of_headers_and_frames(int firstSeed, int lastSeed)
    {
        for (int seed = firstSeed; seed <= lastSeed; seed++)
        {
            var random = new Random(seed);
            using RawHttpTwo client = await RawHttpTwo.ConnectAsync(_server.ClientAddresses[0]);
            var headers = new HeaderBlock(random);
            for (int request = 1; request <= 30; request++)
            {
                string authority = Authorities[random.Next(Authorities.Length)];
                string? refusal = await client.RefusalAsync(random, headers.Of("/version", authority));
                Assert.True(refusal is null, $"seed {seed}, request {request}, authority {authority}: {refusal}");
            }
        }
    }

    [Fact]
    public async Task Every_host_is_accepted_over_http_1()
    {
        var url = new Uri(_server.ClientAddresses[0]);
        foreach (string host in Authorities)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(url.Host, url.Port);
            await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes($"GET /version HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n"));
            string answer = await new StreamReader(client.GetStream()).ReadToEndAsync();
            Assert.True(answer.StartsWith("HTTP/1.1 200 OK", StringComparison.Ordinal), $"{host}: {answer}");
        }
    }
}
