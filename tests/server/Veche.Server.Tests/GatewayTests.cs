using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;

namespace Veche.Server.Tests;

/// <summary>The same services as JSON, in the shapes of etcd's gateway.</summary>
public sealed class GatewayTests : IAsyncLifetime
{
    private VecheServer _server = null!;
    private HttpClient _http = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await QuickServer.StartAsync();
        _http = new HttpClient { BaseAddress = new Uri(_server.ClientAddresses[0]), DefaultRequestVersion = HttpVersion.Version11 };
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
    }

    [Theory]
    [InlineData("/v3")]
    [InlineData("/v3beta")]
    [InlineData("/v3alpha")]
    public async Task Keys_in_base64_and_numbers_as_strings(string prefix)
    {
        Assert.Contains("\"revision\":\"2\"", await PostAsync(prefix + "/kv/put", """{"key":"Zm9v","value":"YmFy"}"""), StringComparison.Ordinal);
        Assert.Contains("""
            "kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy"}],"count":"1"}
            """, await PostAsync(prefix + "/kv/range", """{"key":"Zm9v"}"""), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_a_write_asks_for_and_has_reached_stands_in_headers()
    {
        // A member that has just started has no leader yet, and what names a concern does not wait for one for ever.
        await PostAsync("/v3/kv/put", """{"key":"Zm9v"}""");
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/kv/put")
        {
            Content = new StringContent("""{"key":"Zm9v","value":"YmFy"}""", Encoding.UTF8, "application/json")
        };
        request.Headers.Add("veche-write-concern", "all");
        using HttpResponseMessage response = await _http.SendAsync(request);
        Assert.Equal((HttpStatusCode.OK, "all"), (response.StatusCode, Assert.Single(response.Headers.GetValues("veche-reached"))));
    }

    [Fact]
    public async Task Transactions_and_unknown_fields()
    {
        string answer = await PostAsync(
            "/v3/kv/txn", """{"compare":[{"key":"Zm9v","target":"CREATE","create_revision":"0"}],"success":[{"request_put":{"key":"Zm9v","value":"YmFy","nonsense":1}}]}""");
        Assert.Contains("""
            "succeeded":true,"responses":[{"response_put":{"header":{"revision":"2"}}}]
            """, answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "/v3/kv/put", "{}", HttpStatusCode.BadRequest, """{"error":"etcdserver: key is not provided","code":3,"message":"etcdserver: key is not provided"}""")]
    [InlineData(
        "/v3/lease/revoke",
        """{"ID":"7"}""",
        HttpStatusCode.NotFound,
        """{"error":"etcdserver: requested lease not found","code":5,"message":"etcdserver: requested lease not found"}""")]
    [InlineData(
        "/v3/election/resign",
        "{}",
        HttpStatusCode.InternalServerError,
        """{"error":"\"leader\" field must be provided","code":2,"message":"\"leader\" field must be provided"}""")]
    [InlineData(
        "/v3/auth/enable",
        "{}",
        HttpStatusCode.BadRequest,
        """{"error":"etcdserver: root user does not exist","code":9,"message":"etcdserver: root user does not exist"}""")]
    public async Task Refusals(string path, string request, HttpStatusCode status, string expected)
    {
        using HttpResponseMessage response = await _http.PostAsync(path, new StringContent(request, Encoding.UTF8, "application/json"));
        Assert.Equal((status, expected), (response.StatusCode, await response.Content.ReadAsStringAsync()));
    }

    [Theory]
    [InlineData("{")]
    [InlineData("nonsense")]
    [InlineData("""{"key":5}""")]
    [InlineData("[]")]
    public async Task What_is_no_request_is_refused(string request)
    {
        using HttpResponseMessage response = await _http.PostAsync("/v3/kv/put", new StringContent(request, Encoding.UTF8, "application/json"));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("\"code\":3", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ids_keep_all_their_digits_also_as_numbers()
    {
        string granted = await PostAsync("/v3/lease/grant", """{"ID":7609312345678901237,"TTL":100}""");
        Assert.Contains("\"ID\":\"7609312345678901237\",\"TTL\":\"100\"", granted, StringComparison.Ordinal);
        Assert.Contains("\"ID\":\"7609312345678901237\"", await PostAsync("/v3/kv/lease/leases", "{}"), StringComparison.Ordinal);
        Assert.Contains("\"result\":{", await PostAsync("/v3/lease/keepalive", """{"ID":"7609312345678901237"}"""), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_goes_on_after_its_request()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch") { Content = new StringContent("""{"create_request":{"key":"Zm9v"}}""") };
        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.Contains("\"created\":true", await lines.ReadLineAsync(), StringComparison.Ordinal);
        await PostAsync("/v3/kv/put", """{"key":"Zm9v","value":"YmFy"}""");
        string? seen = await lines.ReadLineAsync();
        Assert.StartsWith("{\"result\":{", seen, StringComparison.Ordinal);
        Assert.Contains("\"value\":\"YmFy\"", seen, StringComparison.Ordinal);
    }

    /// <summary>There are clients that take each chunk for an event (Debian's python3-etcd3gw).</summary>
    [Fact]
    public async Task An_event_of_any_size_is_one_chunk()
    {
        Uri address = new(_server.ClientAddresses[0]);
        using var connection = new TcpClient(address.Host, address.Port);
        await using NetworkStream stream = connection.GetStream();
        const string Request = "{\"create_request\":{\"key\":\"Zm9v\"}}";
        await stream.WriteAsync(
            Encoding.ASCII.GetBytes($"POST /v3/watch HTTP/1.1\r\nHost: {address.Authority}\r\nContent-Length: {Request.Length}\r\n\r\n{Request}"));
        using var lines = new StreamReader(stream, Encoding.ASCII);
        while (!string.IsNullOrEmpty(await lines.ReadLineAsync()))
        {
            // The headers.
        }

        Assert.Contains("\"created\":true", await ReadChunkAsync(lines), StringComparison.Ordinal);
        string value = Convert.ToBase64String(new byte[100_000]);
        await PostAsync("/v3/kv/put", $$"""{"key":"Zm9v","value":"{{value}}"}""");
        string chunk = await ReadChunkAsync(lines);
        Assert.EndsWith("}}\n", chunk, StringComparison.Ordinal);
        Assert.Contains(value, chunk, StringComparison.Ordinal);
    }

    private static async Task<string> ReadChunkAsync(StreamReader lines)
    {
        char[] chunk = new char[int.Parse((await lines.ReadLineAsync())!, NumberStyles.HexNumber, CultureInfo.InvariantCulture)];
        Assert.Equal(chunk.Length, await lines.ReadBlockAsync(chunk));
        await lines.ReadLineAsync();
        return new string(chunk);
    }

    [Fact]
    public async Task A_watch_over_a_web_socket()
    {
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri(_server.ClientAddresses[0].Replace("http", "ws", StringComparison.Ordinal) + "/v3/watch"), default);
        await socket.SendAsync(
            "{\"create_request\":{\"key\":\"Zm9v\",\"watch_id\":\"1\"}}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        Assert.Contains("\"created\":true", await ReceiveAsync(socket), StringComparison.Ordinal);
        await socket.SendAsync(
            "{\"create_request\":{\"key\":\"YmFy\",\"watch_id\":\"2\"}}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        Assert.Contains("\"created\":true", await ReceiveAsync(socket), StringComparison.Ordinal);
        await PostAsync("/v3/kv/put", """{"key":"YmFy","value":"djE="}""");
        string seen = await ReceiveAsync(socket);
        Assert.StartsWith("{\"result\":{", seen, StringComparison.Ordinal);
        Assert.Contains("\"watch_id\":\"2\"", seen, StringComparison.Ordinal);
        Assert.Contains("\"value\":\"djE=\"", seen, StringComparison.Ordinal);
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default);
        while ((await socket.ReceiveAsync(new byte[100], default)).MessageType != WebSocketMessageType.Close)
        {
            // The server closes its side when the call has ended.
        }
    }

    [Fact]
    public async Task A_get_that_is_no_web_socket_is_not_allowed()
    {
        using HttpResponseMessage response = await _http.GetAsync("/v3/watch");
        Assert.Equal(HttpStatusCode.MethodNotAllowed, response.StatusCode);
    }

    private static async Task<string> ReceiveAsync(ClientWebSocket socket)
    {
        byte[] room = new byte[10_000];
        WebSocketReceiveResult received = await socket.ReceiveAsync(room, default);
        Assert.Equal((WebSocketMessageType.Text, true), (received.MessageType, received.EndOfMessage));
        return Encoding.UTF8.GetString(room, 0, received.Count);
    }

    [Fact]
    public async Task A_lock_is_passed_on_when_it_is_given_back()
    {
        await PostAsync("/v3/lease/grant", """{"ID":"10","TTL":100}""");
        await PostAsync("/v3/lease/grant", """{"ID":"11","TTL":100}""");
        string first = await PostAsync("/v3/lock/lock", """{"name":"bA==","lease":"10"}""");
        Assert.Contains($"\"key\":\"{Convert.ToBase64String("l/a"u8)}\"", first, StringComparison.Ordinal);
        Task<string> second = PostAsync("/v3/lock/lock", """{"name":"bA==","lease":"11"}""");
        await PostAsync("/v3/lock/unlock", $$"""{"key":"{{Convert.ToBase64String("l/a"u8)}}"}""");
        Assert.Contains($"\"key\":\"{Convert.ToBase64String("l/b"u8)}\"", await second, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v3/lock/lock")]
    [InlineData("/v3/election/campaign")]
    public async Task A_waiter_that_disconnects_leaves_no_key(string path)
    {
        await PostAsync("/v3/lease/grant", """{"ID":"10","TTL":100}""");
        await PostAsync("/v3/lease/grant", """{"ID":"11","TTL":100}""");
        await PostAsync(path, """{"name":"bA==","lease":"10"}""");
        using var gone = new CancellationTokenSource();
        Task waiting = _http.PostAsync(path, new StringContent("""{"name":"bA==","lease":"11"}"""), gone.Token);
        await UntilAsync(() => _server.Member.Store.Keys == 2);

        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await UntilAsync(() => _server.Member.Store.Keys == 1);
    }

    [Fact]
    public async Task An_election_is_won_proclaimed_and_resigned()
    {
        await PostAsync("/v3/lease/grant", """{"ID":"10","TTL":100}""");
        string won = await PostAsync("/v3/election/campaign", """{"name":"ZQ==","lease":"10","value":"djE="}""");
        string leader = $$"""{"name":"ZQ==","key":"{{Convert.ToBase64String("e/a"u8)}}","rev":"2","lease":"10"}""";
        Assert.Contains($"\"leader\":{leader}", won, StringComparison.Ordinal);
        await PostAsync("/v3/election/proclaim", $$"""{"leader":{{leader}},"value":"djI="}""");
        Assert.Contains("\"value\":\"djI=\"", await PostAsync("/v3/election/leader", """{"name":"ZQ=="}"""), StringComparison.Ordinal);
        await PostAsync("/v3/election/resign", $$"""{"leader":{{leader}}}""");
        using HttpResponseMessage none = await _http.PostAsync("/v3/election/leader", new StringContent("""{"name":"ZQ=="}"""));
        Assert.Contains("election: no leader", await none.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private async Task<string> PostAsync(string path, string body)
    {
        using HttpResponseMessage response = await _http.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json"));
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return text;
    }
}
