using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Veche.Cli.Lab.Play;

namespace Veche.Cli.Tests.Lab;

/// <summary>What <c>veche lab play</c> answers, and to whom.</summary>
public sealed class PlayServerTests : IAsyncLifetime
{
    private static readonly BeginShape Kafka = new("kafka", new Dictionary<string, string> { ["acks"] = "1" }, 3, "7", null);

    private PlayServer _server = null!;
    private HttpClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await PlayServer.StartAsync(Kafka, 0);
        _client = new HttpClient { BaseAddress = _server.Address };
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task It_is_on_the_loopback_address_and_its_page_may_ask_nobody_else()
    {
        Assert.Equal("127.0.0.1", _server.Address.Host);
        using HttpResponseMessage page = await _client.GetAsync("/", Cancel);
        Assert.Equal("text/html", page.Content.Headers.ContentType!.MediaType);
        string policy = page.Headers.GetValues("Content-Security-Policy").Single();
        Assert.Contains("default-src 'none'", policy, StringComparison.Ordinal);
        Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
        string html = await page.Content.ReadAsStringAsync(Cancel);
        Assert.DoesNotContain("{{", html.Replace("${{", string.Empty, StringComparison.Ordinal), StringComparison.Ordinal);
        Assert.DoesNotMatch("""(src|href)=["']?(https?:)?//""", html);
    }

    [Theory]
    [InlineData("Host", "attacker.example")]
    [InlineData("Host", "127.0.0.1")]
    [InlineData("Origin", "http://attacker.example")]
    [InlineData("Origin", "null")]
    [InlineData("Sec-Fetch-Site", "cross-site")]
    [InlineData("Sec-Fetch-Site", "same-site")]
    public async Task Another_site_is_refused(string header, string value)
    {
        using var asked = new HttpRequestMessage(HttpMethod.Post, "/worlds") { Content = JsonContent.Create(Kafka, PlayJson.Default.BeginShape) };
        asked.Headers.TryAddWithoutValidation(header, value);
        using HttpResponseMessage answer = await _client.SendAsync(asked, Cancel);
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
    }

    [Fact]
    public async Task What_a_form_can_send_is_refused()
    {
        using var form = new StringContent("""{"system":"kafka","servers":3,"seed":"1"}""", Encoding.UTF8, "text/plain");
        using HttpResponseMessage answer = await _client.PostAsync("/worlds", form, Cancel);
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
    }

    [Theory]
    [InlineData("/worlds", """{"system":"kafak","servers":3,"seed":"1"}""", "there is no system 'kafak'; there are raft, ")]
    [InlineData("/worlds", """{"system":"kafka","servers":8,"seed":"1"}""", "there are 1 to 7 servers, not 8")]
    [InlineData("/worlds", """{"system":"kafka","servers":3,"seed":"-1"}""", "a seed is a whole number from 0 to 18446744073709551615, not '-1'")]
    [InlineData("/worlds", """{"system":"kafka","servers":3,"seed":"1","settings":{"acks":"2"}}""", "acks is 0, 1, all, not '2'")]
    [InlineData("/worlds", """{"system":"kafka","servers":3,"seed":"1","script":"at 2x heal"}""", "script, line 1: '2x' is no time")]
    [InlineData("/worlds", """{"system":"kafka","servers":3,"seed":"1","script":"at 70m heal"}""", "this script is too long to play")]
    [InlineData("/worlds", "null", "this is not what the page sends")]
    [InlineData("/worlds", "{", "this is not what the page sends")]
    [InlineData("/worlds/x", """{"ns":1}""", "this world is gone")]
    public async Task What_makes_no_sense_is_said(string path, string body, string message)
    {
        (HttpStatusCode status, JsonElement answer) = await Post(path, body);
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.StartsWith(message, answer.GetProperty("error").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"ns":-1}""", "time goes on by 0 to 60 s")]
    [InlineData("""{"ns":60000000001}""", "time goes on by 0 to 60 s")]
    [InlineData("""{"step":"kill 9","ns":0}""", "'9' names no server here")]
    [InlineData("""{"step":"at 1s kill 1","ns":0}""", "'at' is no step")]
    [InlineData("""{"step":"kill 1\nkill 2","ns":0}""", "a step is one line")]
    [InlineData("""{"step":"write x 1 with acks=7","ns":0}""", "acks is 0, 1, all, not '7'")]
    public async Task A_step_that_makes_no_sense_changes_nothing(string body, string message)
    {
        string world = await Begin();
        (HttpStatusCode status, JsonElement answer) = await Post($"/worlds/{world}", body);
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.StartsWith(message, answer.GetProperty("error").GetString(), StringComparison.Ordinal);
        (_, JsonElement after) = await Post($"/worlds/{world}", """{"ns":0}""");
        Assert.Equal(0, after.GetProperty("nowNs").GetInt64());
        Assert.Equal("clients every 100ms", after.GetProperty("script").GetString());
    }

    [Fact]
    public async Task Too_much_is_not_read()
    {
        (HttpStatusCode status, _) = await Post("/worlds", $$"""{"system":"kafka","servers":3,"seed":"1","script":"{{new string(' ', 300_000)}}"}""");
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, status);
    }

    [Fact]
    public async Task A_page_that_nobody_asked_for_long_makes_room()
    {
        string first = await Begin(), second = await Begin();
        for (int i = 0; i < 7; i++)
        {
            Assert.Equal(HttpStatusCode.OK, (await Post($"/worlds/{first}", """{"ns":0}""")).Status);
            await Begin();
        }

        Assert.Equal(HttpStatusCode.OK, (await Post($"/worlds/{first}", """{"ns":0}""")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await Post($"/worlds/{second}", """{"ns":0}""")).Status);
    }

    [Fact]
    public async Task A_loss_of_power_is_seen_at_once_and_stays_after_a_repair()
    {
        string world = await Begin();
        await Post($"/worlds/{world}", """{"ns":10000000000}""");
        (_, JsonElement dark) = await Post($"/worlds/{world}", """{"step":"power-off all","ns":0}""");
        int lost = dark.GetProperty("broken").GetProperty("lost").GetInt32();
        (_, JsonElement verdict) = await Post($"/worlds/{world}/verdict", "{}");
        Assert.True(lost > 100);
        Assert.Equal(lost, verdict.GetProperty("lost").GetArrayLength());
        Assert.True(verdict.GetProperty("answersInTheEnd").GetBoolean());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_port_that_is_taken_is_named_and_the_command_ends_when_it_is_told_to()
    {
        using ChildProcess play = ChildProcess.Veche("lab", "play", "raft", "--port", "0");
        string port = (await ChildProcess.LineWithAsync(play.Output, "The laboratory is open at ")).Split(':')[^1].TrimEnd('/');
        using ChildProcess second = ChildProcess.Veche("lab", "play", "--port", port);
        Assert.StartsWith(
            $"veche lab: cannot listen on 127.0.0.1:{port} (",
            await ChildProcess.LineWithAsync(second.Error, "choose another --port"),
            StringComparison.Ordinal);
        Assert.Equal(0, await play.TerminateAsync());
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private async Task<string> Begin()
    {
        (_, JsonElement world) = await Post("/worlds", JsonSerializer.Serialize(Kafka, PlayJson.Default.BeginShape));
        return world.GetProperty("id").GetString()!;
    }

    private async Task<(HttpStatusCode Status, JsonElement Answer)> Post(string path, string body)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage answer = await _client.PostAsync(path, content, Cancel);
        return (answer.StatusCode, (await answer.Content.ReadFromJsonAsync<JsonElement>(Cancel)).Clone());
    }
}
