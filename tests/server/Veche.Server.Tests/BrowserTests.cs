using System.Net;
using System.Net.Sockets;
using System.Text;
using Veche.Api;
using Veche.Server.Tests.Auth;
using static Veche.Server.Tests.Auth.AuthServer;

namespace Veche.Server.Tests;

/// <summary>What pages in browsers may do.</summary>
public sealed class BrowserTests
{
    private const string Allowed = "Access-Control-Allow-Origin";

    [Fact]
    public async Task Every_site_may_ask_when_that_is_set_and_by_default_a_member_goes_by_any_name()
    {
        await using AuthServer server = await StartAsync(QuickServer.Options with { Cors = ["*"] });
        using var http = new HttpClient { BaseAddress = new Uri(server.Server.ClientAddresses[0]) };
        using HttpResponseMessage asked = await http.SendAsync(new HttpRequestMessage(HttpMethod.Options, "/v3/kv/range"));
        Assert.Equal((HttpStatusCode.OK, "*"), (asked.StatusCode, asked.Headers.GetValues(Allowed).Single()));
        Assert.Equal("accept, content-type, authorization", asked.Headers.GetValues("Access-Control-Allow-Headers").Single());
        Assert.Equal("POST, GET, OPTIONS, PUT, DELETE", asked.Headers.GetValues("Access-Control-Allow-Methods").Single());
        Assert.StartsWith("HTTP/1.1 200 ", await GetAsync(server, "evil.test:80"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_sites_that_are_named_may_read_answers()
    {
        await using AuthServer server = await StartAsync(QuickServer.Options with { Cors = ["https://good.test"] });
        using var http = new HttpClient { BaseAddress = new Uri(server.Server.ClientAddresses[0]) };
        foreach ((string origin, string[] allowed) in ((string, string[])[])[("https://good.test", ["https://good.test"]), ("https://evil.test", [])])
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/version") { Headers = { { "Origin", origin } } };
            using HttpResponseMessage response = await http.SendAsync(request);
            Assert.Equal(allowed, response.Headers.TryGetValues(Allowed, out IEnumerable<string>? values) ? values : []);
        }
    }

    [Theory]
    [InlineData("https://good.test", true)]
    [InlineData("its own", true)]
    [InlineData("https://good.test.evil.test", false)]
    [InlineData("http://127.0.0.1", false)]
    [InlineData("null", false)]
    [InlineData("its own", true, true)]
    [InlineData("https://good.test", false, true)]
    public async Task Other_sites_can_neither_read_nor_write_nor_open_a_web_socket(string origin, bool isAllowed, bool isDefault = false)
    {
        await using AuthServer server = await StartAsync(isDefault ? QuickServer.Options : QuickServer.Options with { Cors = ["https://good.test"] });
        string address = server.Server.ClientAddresses[0];
        using var http = new HttpClient { DefaultRequestHeaders = { { "Origin", origin == "its own" ? address : origin } } };
        Assert.Equal(isAllowed ? 200 : 403, (int)(await http.GetAsync(new Uri(address + "/metrics"))).StatusCode);
        using var body = new StringContent("{\"key\":\"YQ==\"}");
        Assert.Equal(isAllowed ? 200 : 403, (int)(await http.PostAsync(new Uri(address + "/v3/kv/put"), body)).StatusCode);
        Assert.Equal(isAllowed ? 1 : 0, (await server.Keys.RangeAsync(new RangeRequest { Key = B("a") })).Count);

        using var socket = new System.Net.WebSockets.ClientWebSocket();
        Assert.Equal(isAllowed, await Record.ExceptionAsync(() => socket.ConnectAsync(new Uri($"ws{address[4..]}/v3/watch"), http, default)) is null);
    }

    [Theory]
    [InlineData("evil.test:2379", 403)]
    [InlineData("localhost:2379", 200)]
    [InlineData("10.1.2.3:2379", 200)]
    [InlineData("[::1]", 200)]
    public async Task A_page_under_a_name_that_the_member_does_not_have_is_refused_by_default(string host, int status)
    {
        await using AuthServer server = await StartAsync(QuickServer.Options);
        using var http = new HttpClient { DefaultRequestHeaders = { { "Host", host }, { "Origin", $"http://{host}" }, { "Sec-Fetch-Site", "same-origin" } } };
        using var body = new StringContent("{\"key\":\"YQ==\"}");
        Assert.Equal(status, (int)(await http.PostAsync(new Uri(server.Server.ClientAddresses[0] + "/v3/kv/put"), body)).StatusCode);
    }

    /// <summary>A site may let its own name point to this machine, and its pages would be let in (DNS rebinding). gRPC clients are none of a browser.</summary>
    [Fact]
    public async Task A_member_with_a_list_of_names_goes_by_no_other()
    {
        await using AuthServer server = await StartAsync(QuickServer.Options with { HostWhitelist = ["good.test", "::1"] });
        Assert.StartsWith("HTTP/1.1 200 ", await GetAsync(server, "good.test"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 200 ", await GetAsync(server, "GOOD.test:2379"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 200 ", await GetAsync(server, "[::1]:2379"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 421 ", await GetAsync(server, "evil.test:2379"), StringComparison.Ordinal);
        await server.Keys.PutAsync(new PutRequest { Key = B("a") });
    }

    [Theory]
    [InlineData("1.1", "application/grpc")]
    [InlineData("1.1", "application/grpc-web")]
    [InlineData("2.0", "application/grpc")]
    [InlineData("2.0", "application/grpc+json")]
    public async Task No_content_type_gets_a_page_past_the_list_of_names(string version, string contentType)
    {
        await using AuthServer server = await StartAsync(QuickServer.Options with { HostWhitelist = ["good.test"] });
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, server.Server.ClientAddresses[0] + "/v3/kv/put")
        {
            Version = Version.Parse(version),
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { Host = "evil.test" },
            Content = new StringContent("{\"key\":\"YQ==\"}", Encoding.UTF8, contentType),
        };
        Assert.Equal(421, (int)(await http.SendAsync(request)).StatusCode);
    }

    [Fact]
    public async Task Claiming_https_does_not_get_a_page_past_the_list_of_names()
    {
        await using AuthServer server = await StartAsync(QuickServer.Options with { HostWhitelist = ["good.test"] });
        using var client = new Http2.FramedClient(server.Server.ClientAddresses[0]);
        client.SetInitialWindow(1000);
        byte[] headers = Veche.Server.Http2.HeaderWriter.Block((":method", "GET"), (":scheme", "https"), (":path", "/version"), (":authority", "evil.test"));
        Http2.FramedClient.Answer page = client.Open(1, headers, isLast: true);
        client.ReadUntil(() => page.HasEnded);
        Assert.Equal("421", page.Headers[":status"]);
    }

    private static async Task<string> GetAsync(AuthServer server, string host)
    {
        Uri address = new(server.Server.ClientAddresses[0]);
        using var connection = new TcpClient(address.Host, address.Port);
        await using NetworkStream stream = connection.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET /version HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n"));
        return await new StreamReader(stream, Encoding.ASCII).ReadToEndAsync();
    }
}
