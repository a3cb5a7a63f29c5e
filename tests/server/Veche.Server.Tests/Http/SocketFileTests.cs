using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Options;

namespace Veche.Server.Tests.Http;

/// <summary>Clients, metrics and members at sockets in the file system.</summary>
public sealed class SocketFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Members_and_clients_talk_over_files_that_go_with_the_member()
    {
        Platform.NeedsUnix("paths in unix:// URLs");
        // As etcd writes them: what stands after the slashes is a file in the working directory, colon and all.
        string relative = Path.GetFileName(_directory);
        List<(string Name, Uri Url)> cluster = [("m0", Urls.Parse($"unix://{relative}:m10")), ("m1", new Uri($"unix://{_directory}/m1.sock"))];
        await using (await Clusters.StartAsync(new TestClusterOptions { Members = 2, FirstNumber = 0, Configure = member => AtFiles(member, cluster) }))
        {
            Assert.True(File.Exists($"{relative}:m10"));

            // Of two members, nothing is written unless they talk to each other.
            using GrpcChannel channel = Connect("c0");
            await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });
            MemberListResponse members = await new Cluster.ClusterClient(channel).MemberListAsync(new MemberListRequest());
            Assert.Equal(
                cluster.Select(static member => (member.Name, Urls.Plain(member.Url))),
                members.Members.Select(static member => (member.Name, member.PeerURLs.Single())).Order());
            Assert.Equal([$"unix://{_directory}/c0", $"unix://{_directory}/c1"], members.Members.Select(static member => member.ClientURLs.Single()).Order());
            using var http = new HttpClient(Handler("metrics0"));
            Assert.Contains("etcd_server_has_leader 1", await http.GetStringAsync("http://localhost/metrics"), StringComparison.Ordinal);
            Assert.Equal(System.Net.HttpStatusCode.NotFound, (await http.GetAsync("http://localhost/version")).StatusCode);
        }

        Assert.Empty(Directory.GetFiles(_directory));
        Assert.False(File.Exists($"{relative}:m10"));
    }

    [Fact]
    public async Task A_file_that_was_left_behind_is_replaced_and_one_in_use_is_not()
    {
        Platform.NeedsLinux("an empty file that refuses connections like a dead socket");
        List<(string Name, Uri Url)> cluster = [("m0", new Uri($"unix://{_directory}/m0.sock"))];
        File.WriteAllText(Path.Combine(_directory, "c0"), string.Empty);
        await using VecheServer server = await StartAsync(cluster);
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync(cluster));
        Assert.Contains($"{_directory}/m0.sock", refused.Message, StringComparison.Ordinal);
        refused = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync([("m0", new Uri($"unix://{_directory}/other.sock"))]));
        Assert.Contains($"cannot listen for clients on unix://{_directory}/c0", refused.Message, StringComparison.Ordinal);
        using GrpcChannel channel = Connect("c0");
        await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });

        string notes = Path.Combine(_directory, "notes");
        File.WriteAllText(notes, "mine");
        Assert.Throws<SocketException>(() => Hosting.HostSockets.Bind(new UnixDomainSocketEndPoint(notes)));
        Assert.Equal("mine", File.ReadAllText(notes));
    }

    private Task<VecheServer> StartAsync(List<(string Name, Uri Url)> cluster) =>
        QuickServer.StartAsync(AtFiles(QuickServer.Options with { Name = "m0" }, cluster));

    private ServerOptions AtFiles(ServerOptions options, List<(string Name, Uri Url)> cluster)
    {
        int member = cluster.FindIndex(one => one.Name == options.Name);
        return options with
        {
            ListenClientUrls = [new Uri($"unix://{_directory}/c{member}")],
            AdvertiseClientUrls = [new Uri($"unix://{_directory}/c{member}")],
            ListenMetricsUrls = [new Uri($"unix://{_directory}/metrics{member}")],
            ListenPeerUrls = [cluster[member].Url],
            AdvertisePeerUrls = [cluster[member].Url],
            InitialCluster = cluster,
        };
    }

    private GrpcChannel Connect(string file) =>
        GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions { HttpHandler = Handler(file), DisposeHttpClient = true });

    private SocketsHttpHandler Handler(string file) => new()
    {
        ConnectCallback = async (_, cancelled) =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(Path.Combine(_directory, file)), cancelled);
            return new NetworkStream(socket, ownsSocket: true);
        },
    };
}
