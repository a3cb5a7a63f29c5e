using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>The routes of <see cref="ReplicaRoutes.MapReplica"/>.</summary>
public sealed class RouteTests : IAsyncDisposable
{
    private readonly Cluster<Vault> _others = new(1);
    private readonly HttpClient _http = new() { Timeout = Timeout.InfiniteTimeSpan, DefaultRequestHeaders = { { "Role", "operator" } } };
    private WebApplication _app = null!;

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _app.DisposeAsync();
        await _others.DisposeAsync();
    }

    [Fact]
    public void They_need_a_policy_that_exists()
    {
        Build(hasScheme: false);
        Assert.Contains("AddPolicy", Assert.Throws<InvalidOperationException>(() => _app.MapReplica<Vault>("/r", "admins")).Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => _app.MapReplica<Vault>("/r", " "));
        Assert.Throws<InvalidOperationException>(() => _app.MapReplica<Vault>("/r", "operators", "unknown"));
    }

    [Theory]
    [InlineData(false, HttpStatusCode.Forbidden)]
    [InlineData(true, HttpStatusCode.Unauthorized)]
    public async Task Each_refuses_a_caller_outside_the_policy_even_in_an_anonymous_group(bool hasScheme, HttpStatusCode refusal)
    {
        await StartAsync(hasScheme);
        _http.DefaultRequestHeaders.Clear();
        RouteEndpoint[] routes = [.. ((IEndpointRouteBuilder)_app).DataSources.SelectMany(static source => source.Endpoints).Cast<RouteEndpoint>()];
        Assert.Equal(9, routes.Length);
        foreach (RouteEndpoint route in routes)
        {
            Assert.Null(await SendAsync(route.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods[0], route.RoutePattern.RawText!, refusal));
        }
    }

    [Fact]
    public async Task An_operator_changes_members_saves_and_skips()
    {
        IReplica<Vault> replica = await StartAsync(hasScheme: false);
        await replica.ProposeAsync(new Deposit(1));
        Assert.True((bool)(await SendAsync("GET", "status"))!["healthy"]!);
        Assert.Equal(replica.Host.Status.AppliedIndex, (long)(await SendAsync("PUT", "snapshot"))!["index"]!);
        await SendAsync("PUT", "activation", HttpStatusCode.NoContent);
        var backup = new MemoryStream();
        await replica.ExportAsync(backup);
        Assert.Equal(backup.ToArray(), await _http.GetByteArrayAsync("backup"));

        await _others.StartAsync(2, 3);
        await SendAsync("PUT", $"members/2?address={_others.AddressOf(2)}", HttpStatusCode.NoContent);
        await SendAsync("PUT", $"members/3?address={_others.AddressOf(3)}&replaces=2", HttpStatusCode.NoContent);
        JsonArray members = (await SendAsync("GET", "members"))!.AsArray();
        Assert.Equal(["1", "3"], members.Select(static member => (string?)member!["id"]));
        Assert.Equal(_others.AddressOf(3), (string?)members[1]!["address"]);
        await SendAsync("DELETE", "members/3", HttpStatusCode.NoContent);

        await SendAsync("GET", "stuck", HttpStatusCode.NoContent);
        Task proposal = replica.ProposeAsync(new Deposit(-1)).AsTask();
        await UntilAsync(() => replica.Stuck is not null);
        JsonNode stuck = (await SendAsync("GET", "stuck"))!;
        Assert.Equal("""{"Amount":-1}""", (string?)stuck["content"]);
        Assert.False((bool)(await SendAsync("GET", "status"))!["healthy"]!);
        await SendAsync("DELETE", $"stuck/{stuck["index"]}", HttpStatusCode.NoContent);
        await Assert.ThrowsAsync<CommandFailedException>(() => proposal);
    }

    [Fact]
    public async Task Bad_input_is_refused_with_a_reason()
    {
        IReplica<Vault> replica = await StartAsync(hasScheme: false);
        string at = $"address={_others.AddressOf(2)}";
        foreach (string bad in (string[])["2", "2?address=", "2?address=127.0.0.1:99999", $"0?{at}", $"x?{at}", $"2?{at}&replace=1", $"2?{at}&replaces=", $"2?{at}&{at}"])
        {
            Assert.NotNull((await SendAsync("PUT", $"members/{bad}", HttpStatusCode.BadRequest))!["detail"]);
        }

        await SendAsync("DELETE", "stuck/99999999999999999999", HttpStatusCode.BadRequest);
        await SendAsync("DELETE", "stuck/1", HttpStatusCode.Conflict);
        await SendAsync("DELETE", "members/1", HttpStatusCode.Conflict);
        Assert.Single(replica.Host.Status.Configuration.AllMembers);
    }

    private void Build(bool hasScheme)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.Sources.Clear();
        builder.Configuration.AddInMemoryCollection(Applications.Members(1));
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddReplica<Vault>(settings => settings.Change(_others.Applications.Hosts.Include));
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", static policy =>
            policy.RequireAssertion(static request => ((HttpContext)request.Resource!).Request.Headers["Role"] == "operator"));
        if (hasScheme)
        {
            builder.Services.AddAuthentication().AddBearerToken();
            builder.Services.AddDataProtection().PersistKeysToFileSystem(new DirectoryInfo(_others.DirectoryOf(1)));
        }

        _app = builder.Build();
    }

    private async Task<IReplica<Vault>> StartAsync(bool hasScheme)
    {
        Build(hasScheme);
        _app.MapGroup("/open").AllowAnonymous().MapReplica<Vault>("/replica", "operators");
        await _app.StartAsync();
        _http.BaseAddress = new Uri($"{_app.Urls.Single()}/open/replica/");
        return _app.Services.GetRequiredService<IReplica<Vault>>();
    }

    private async Task<JsonNode?> SendAsync(string method, string path, HttpStatusCode expected = HttpStatusCode.OK)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        using HttpResponseMessage response = await _http.SendAsync(request);
        string body = await response.Content.ReadAsStringAsync();
        Assert.True(expected == response.StatusCode, $"{method} {path}: {response.StatusCode} {body}");
        return body.Length == 0 ? null : JsonNode.Parse(body);
    }

    private sealed class Vault : ImmutableStateMachine<long>
    {
        public Vault()
            : base(0, BankFormats.Default) => Handle("deposit", (Deposit deposit) => State += deposit.Amount >= 0 ? deposit.Amount : throw new IOException());

        public override bool IsolatesFailures => true;
    }
}
