using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Options;

namespace Veche.Server.Tests.Http;

/// <summary>Addresses that are for some clients only.</summary>
public sealed class OfferTests
{
    [Fact]
    public async Task With_addresses_for_http_the_others_are_for_grpc_alone()
    {
        string[] urls = [.. TestPorts.Free(2).Select(static port => $"http://127.0.0.1:{port}")];
        await using VecheServer server = await QuickServer.StartAsync(Options(urls[0], urls[1]));
        using GrpcChannel grpc = GrpcChannel.ForAddress(urls[0]), other = GrpcChannel.ForAddress(urls[1]);
        await new KV.KVClient(grpc).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });
        RpcException refused = await Assert.ThrowsAsync<RpcException>(async () =>
            await new KV.KVClient(other).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") }));
        Assert.Equal(StatusCode.Unimplemented, refused.StatusCode);

        using var http = new HttpClient();
        foreach (string path in new[] { "/version", "/health", "/metrics" })
        {
            Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(urls[0] + path)).StatusCode);
            Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(urls[1] + path)).StatusCode);
        }

        using var range = new StringContent("{\"key\":\"YQ==\"}");
        Assert.Contains("\"count\":\"1\"", await (await http.PostAsync(urls[1] + "/v3/kv/range", range)).Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "1.1", "/v3/kv/put", "application/grpc")]
    [InlineData(0, "2.0", "/v3/kv/put", "application/grpc")]
    [InlineData(1, "2.0", "/etcdserverpb.KV/Put", "APPLICATION/GRPC")]
    public async Task No_content_type_reaches_what_an_address_does_not_serve(int address, string version, string path, string contentType)
    {
        string[] urls = [.. TestPorts.Free(2).Select(static port => $"http://127.0.0.1:{port}")];
        await using VecheServer server = await QuickServer.StartAsync(Options(urls[0], urls[1]));
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, urls[address] + path)
        {
            Version = Version.Parse(version),
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new StringContent("{\"key\":\"YQ==\"}", System.Text.Encoding.UTF8, contentType),
        };
        Assert.Equal(HttpStatusCode.NotFound, (await http.SendAsync(request)).StatusCode);
    }

    [Fact]
    public async Task One_address_cannot_be_for_both()
    {
        string url = $"http://127.0.0.1:{TestPorts.Free()}";
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() =>
            QuickServer.StartAsync(Options(url, url)));
        Assert.Equal($"cannot bind both --listen-client-urls and --listen-client-http-urls on the same url {url}", refused.Message);
    }

    private static ServerOptions Options(string grpc, string http) => QuickServer.Options with
    {
        ListenClientUrls = [new Uri(grpc)],
        ListenClientHttpUrls = [new Uri(http)],
    };
}
