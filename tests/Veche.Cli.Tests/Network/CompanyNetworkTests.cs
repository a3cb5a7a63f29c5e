using System.Net;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Cli.Tests.Client;
using Veche.Client;
using Veche.Hosting;
using Veche.Proxy;
using Veche.Proxy.Cutover;
using Veche.Proxy.Gateway;
using Veche.Raft;
using Veche.Remote;
using Veche.Server;
using Veche.Server.Discovery;
using Veche.Server.Options;
using Veche.Store;

namespace Veche.Cli.Tests.Network;

/// <summary>The table, for every program that listens or dials.</summary>
public sealed class CompanyNetworkTests : IAsyncDisposable
{
    private static readonly Ended Done = new(0, "OK\n", string.Empty);
    private readonly Company _company = new();

    public ValueTask DisposeAsync() => _company.DisposeAsync();

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(HandshakeTests.Working), MemberType = typeof(HandshakeTests))]
    public async Task Everything_connects_and_fetches_nothing(string setup)
    {
        CompanySetups.Working[setup](_company);
        TlsFiles files = _company.Write();
        await using TestCluster cluster = await StartAsync(files, members: 2);
        int[] sidePorts = TestPorts.Free(3);
        Array.ForEach(sidePorts, _company.Silence);
        Uri[] sides = [.. sidePorts.Select(static port => new Uri($"https://127.0.0.1:{port}"))];
        await using TestCluster standby = await StartAsync(files, members: 1);
        await using TestCluster open = await StartAsync(
            files with { RequireClientCertificate = false }, members: 1,
            options => options with { ListenMetricsUrls = [sides[0]], ListenClientHttpUrls = [sides[1]] });
        string member = Named(cluster.Endpoints[0]);
        string[] tls = FlagsOf(files);
        Task<Ended> PutAsync(string endpoint) => Run.CommandAsync(["put", "/_etcd/registry/t/_config/size", "1", "--endpoints", endpoint, .. tls]);

        Assert.Equal(Done, await PutAsync(member));
        await using var client = new VecheClient(Clusters.ClientOptions(member) with { Tls = Company.InCode(files).Client(_company.Host) });
        await client.PutAsync("by", "client");
        Assert.Equal(0, (await Run.CommandAsync(["standby", "follow", "--source", member, "--endpoints", Named(standby.Endpoints[0]), .. tls])).Code);

        string[] flags = ["--listen-addr=127.0.0.1:0", "--endpoints", member];
        string[] serving = [.. flags, .. tls, "--cert-file", files.CertificateFile, "--key-file", files.KeyFile];
        await using GrpcProxy proxy = await GrpcProxy.StartAsync(
            GrpcProxyOptions.Parse([.. serving, "--trusted-ca-file", files.TrustedCaFile!, $"--metrics-addr={sides[2]}"]), NullLoggerFactory.Instance);
        await UntilAsync(async () => await PutAsync(Named(proxy.Addresses[0])) == Done);

        await using CutoverGateway cutover = await CutoverGateway.StartAsync(
            GatewayOptions.Parse([.. serving, "--client-ca-file", files.TrustedCaFile!, "--standby", Named(standby.Endpoints[0])]), NullLoggerFactory.Instance);
        await UntilAsync(async () => await PutAsync(Named(cutover.Address)) == Done);

        await using TcpGateway gateway = await TcpGateway.StartAsync(GatewayOptions.Parse(flags), NullLoggerFactory.Instance);
        await UntilAsync(async () => await PutAsync(Named($"{gateway.ListenEndPoint}")) == Done);

        var registry = new DiscoveryService([new Uri(member)], "t")
        {
            TrustedCaFile = files.TrustedCaFile, CertificateFile = files.CertificateFile, KeyFile = files.KeyFile,
        };
        ServerOptions found = await Registry.FindAsync(new ServerOptions { Discovery = registry }, new ServerLog(NullLogger.Instance), CancellationToken.None);
        Assert.Single(found.InitialCluster);

        await using var names = new NameServer(new() { [$"_etcd-client-ssl._tcp.{_company.Domain}"] = [(_company.Host.TrimEnd('.'), new Uri(member).Port)] });
        GatewayOptions byName = GatewayOptions.Parse([flags[0], "--discovery-srv", _company.Domain, "--trusted-ca-file", files.TrustedCaFile!]);
        await using TcpGateway discovering = await TcpGateway.StartAsync(byName with { NameServer = names.Address }, NullLoggerFactory.Instance);
        await UntilAsync(async () => await PutAsync(Named($"{discovering.ListenEndPoint}")) == Done);

        await ScrapeAsync(files, sidePorts);
        await GetAsS3ClientAsync($":{sidePorts[1]}", files.TrustedCaFile);
        await ConnectEmbeddedAsync(files);
        Assert.Equal(0, _company.Fetches);
    }

    [Fact]
    public async Task A_renewed_certificate_does_not_lend_its_name_to_the_proxys_clients()
    {
        await using TestCluster cluster = await StartAsync(_company.Write("member"), members: 1);
        using var log = new RecordedLog();
        await using GrpcProxy proxy = await GrpcProxy.StartAsync(
            GrpcProxyOptions.Parse(["--listen-addr=127.0.0.1:0", "--endpoints", Named(cluster.Endpoints[0]), .. FlagsOf(_company.Write())]), log);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(proxy.Addresses[0]);
        async Task<Exception?> AskAsync() => await Record.ExceptionAsync(async () => await new Api.Auth.AuthClient(channel).UserListAsync(new()));
        await UntilAsync(async () => await AskAsync() is null);

        _company.Leaf = _company.Issue(_company.Issuing, subject: "CN=root");
        _company.Write();
        await cluster.Members[0].KillAsync();
        await cluster.Members[0].StartAsync();

        // The first call may fail only because the old connection has closed.
        Assert.IsType<RpcException>(await AskAsync());
        Assert.IsType<RpcException>(await AskAsync());
        Assert.NotEmpty(log.Warnings);

        _company.Leaf = _company.Issue(_company.Issuing);
        _company.Write();
        await UntilAsync(async () => await AskAsync() is null);
    }

    [Fact]
    public async Task A_revocation_closes_the_open_connections_of_that_certificate_and_no_others()
    {
        TlsFiles guest = _company.Write("guest");
        byte[] revokingGuest = Company.Crl(_company.Issuing, _company.Leaf);
        _company.Leaf = _company.Issue(_company.Issuing);
        _company.RevocationFile = Company.Crl(_company.Issuing);
        TlsFiles files = _company.Write();
        await using TestCluster cluster = await StartAsync(files, members: 2);
        Task ofGuest = await WatchAsync(cluster, guest), ofMember = await WatchAsync(cluster, files);

        _company.RevocationFile = revokingGuest;
        _company.Write();
        await Assert.ThrowsAsync<RpcException>(() => ofGuest);
        Assert.False(ofMember.IsCompleted);

        _company.RevocationFile = Company.Crl(_company.Root, _company.Issuing);
        _company.Write();
        await Assert.ThrowsAsync<RpcException>(() => ofMember);
        await UntilAsync(() => !cluster.Members[0].Server.Host.IsConnected(cluster.Members[1].Server.MemberId));
    }

    [Fact]
    public async Task Taking_a_CA_out_of_the_file_closes_the_open_connections_of_its_certificates_and_no_others()
    {
        X509Certificate2 old = _company.Ca("old", issuer: null), own = _company.Leaf;
        (_company.Trusted, _company.Leaf) = ([_company.Root, old], _company.Issue(old));
        TlsFiles guest = _company.Write("guest");
        _company.Leaf = own;
        TlsFiles files = _company.Write();
        await using TestCluster cluster = await StartAsync(files, members: 2);
        Task ofGuest = await WatchAsync(cluster, guest), ofMember = await WatchAsync(cluster, files);

        _company.Trusted = [_company.Root];
        _company.Write();
        await Assert.ThrowsAsync<RpcException>(() => ofGuest);
        Assert.False(ofMember.IsCompleted);

        _company.Trusted = [old];
        _company.Write();
        await Assert.ThrowsAsync<RpcException>(() => ofMember);
        await UntilAsync(() => !cluster.Members[0].Server.Host.IsConnected(cluster.Members[1].Server.MemberId));
    }

    [Fact]
    public async Task The_client_for_S3_trusts_the_bundle_of_the_environment()
    {
        TlsFiles files = _company.Write();
        await using TestCluster server = await StartAsync(files with { RequireClientCertificate = false }, members: 1);
        await GetAsync(files.TrustedCaFile);
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(null));
        Assert.StartsWith("AWS_CA_BUNDLE", (await Assert.ThrowsAsync<IOException>(() => GetAsync(files.KeyFile))).Message);
        Assert.Equal(0, _company.Fetches);

        Task GetAsync(string? bundle) => GetAsS3ClientAsync(server.Endpoints[0], bundle);
    }

    [Fact]
    public async Task A_host_that_is_silent_is_unavailable_and_got_no_call()
    {
        using var silent = new SilentListener(new IPEndPoint(IPAddress.Loopback, 0));
        var options = new VecheClientOptions { Endpoints = [$"http://{silent.Address}"], ConnectTimeout = TimeSpan.FromMilliseconds(1) };
        using SocketsHttpHandler handler = Veche.Client.Transport.Endpoint.NewHandler(options);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(options.Endpoints[0], new() { HttpHandler = handler });
        RpcException failure = await Assert.ThrowsAsync<RpcException>(async () => await new Api.KV.KVClient(channel).PutAsync(new()));
        Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
        Assert.True(Veche.Client.Transport.CallFailure.WasNeverSent(failure));
        Assert.Equal("no connection in time", Remote.CallFailure.Describe(failure));
    }

    [Theory]
    [InlineData("::1 ::2 ::3 127.0.0.1 127.0.0.2", "::1 127.0.0.1 ::2 127.0.0.2 ::3")]
    [InlineData("127.0.0.2 127.0.0.2 127.0.0.1 ::1", "127.0.0.2 ::1 127.0.0.1")]
    public void Address_families_take_turns(string answer, string order) =>
        Assert.Equal(order, string.Join(' ', Hosting.Network.TcpDialer.Interleave(answer.Split(' ').Select(IPAddress.Parse))));

    [Theory]
    [InlineData("http", "http://member.test:2379", true)]
    [InlineData("http", "https://localhost:2379", true)]
    [InlineData("http", "https://127.0.0.2:2379", true)]
    [InlineData("http", "https://exempt.test:2379", true)]
    [InlineData("http", "https://member.test:2379", false)]
    [InlineData("socks5", "http://member.test:2379", false)]
    public void The_companys_proxy_gets_only_the_calls_that_it_can_carry(string kind, string endpoint, bool isDirect)
    {
        var system = new WebProxy($"{kind}://proxy.test:3128", BypassOnLocal: false, ["exempt"]);
        Assert.Equal(isDirect, new Hosting.Network.ClusterProxy(system).IsBypassed(new Uri(endpoint)));

        using SocketsHttpHandler ofCommands = Channels.NewHandler(new ConnectionSettings { Endpoints = [] });
        using SocketsHttpHandler ofClient = Veche.Client.Transport.Endpoint.NewHandler(new VecheClientOptions { Endpoints = [endpoint] });
        Assert.IsType<Hosting.Network.ClusterProxy>(ofCommands.Proxy);
        Assert.IsType<Veche.Client.Network.ClusterProxy>(ofClient.Proxy);
    }

    /// <summary>Returns the wait for a watch's first event.</summary>
    private async Task<Task> WatchAsync(TestCluster cluster, TlsFiles caller)
    {
        VecheClientOptions options = Clusters.ClientOptions(Named(cluster.Endpoints[0])) with { Tls = Company.InCode(caller).Client(_company.Host) };
        var channel = Grpc.Net.Client.GrpcChannel.ForAddress(options.Endpoints[0], new() { HttpHandler = Veche.Client.Transport.Endpoint.NewHandler(options) });
        AsyncDuplexStreamingCall<Api.WatchRequest, Api.WatchResponse> watch = new Api.Watch.WatchClient(channel).Watch();
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() });
        await watch.ResponseStream.MoveNext();
        return watch.ResponseStream.MoveNext();
    }

    private static string[] FlagsOf(TlsFiles files) => ["--cacert", files.TrustedCaFile!, "--cert", files.CertificateFile, "--key", files.KeyFile];

    private string Named(string address) => $"https://{_company.Host}:{address.Split(':')[^1]}";

    private async Task<TestCluster> StartAsync(TlsFiles files, int members, Func<ServerOptions, ServerOptions>? change = null)
    {
        TestCluster cluster = Clusters.Create(new TestClusterOptions
        {
            Members = members,
            Tls = (files, files),
            Configure = member => (change?.Invoke(member) ?? member) with
            {
                AdvertisePeerUrls = [.. member.AdvertisePeerUrls.Select(_company.Named)],
                AdvertiseClientUrls = [.. member.AdvertiseClientUrls.Select(_company.Named)],
                InitialCluster = [.. member.InitialCluster.Select(peer => (peer.Name, _company.Named(peer.PeerUrl)))],
            },
        });
        foreach (TestMember member in cluster.Members)
        {
            _company.Silence(member.Options.ListenPeerUrls[0].Port);
            _company.Silence(member.Options.ListenClientUrls[0].Port);
        }

        await cluster.FoundAsync();
        return cluster;
    }

    private async Task GetAsS3ClientAsync(string address, string? bundle)
    {
        Dictionary<string, string?> variables = new() { ["AWS_CA_BUNDLE"] = bundle, ["AWS_ENDPOINT_URL"] = Named(address) };
        var environment = new Hosting.Archiving.AwsEnvironment(variables.GetValueOrDefault, static () => new Amazon.Runtime.AnonymousAWSCredentials());
        Amazon.S3.AmazonS3Config config = environment.Configure(new Amazon.S3.AmazonS3Config(), "S3");
        using HttpClient http = config.HttpClientFactory.CreateHttpClient(config);
        await http.GetStringAsync(new Uri(config.ServiceURL + "version"));
    }

    /// <summary>As the doctor does.</summary>
    private async Task ScrapeAsync(TlsFiles files, params int[] ports)
    {
        var command = new ConnectionSettings
        {
            Endpoints = [], AuthorityFile = files.TrustedCaFile, CertificateFile = files.CertificateFile, KeyFile = files.KeyFile,
        };
        SocketsHttpHandler handler = Channels.NewHandler(command);
        handler.ConnectTimeout = Timeout.InfiniteTimeSpan;
        using var http = new HttpClient(handler);
        foreach (int port in ports)
        {
            Assert.Contains("etcd_server_has_leader", await http.GetStringAsync(new Uri(Named($":{port}") + "/metrics")));
        }
    }

    private async Task ConnectEmbeddedAsync(TlsFiles files)
    {
        int[] ports = TestPorts.Free(2);
        Array.ForEach(ports, _company.Silence);
        ReplicaHostOptions OptionsAt(int port) => new()
        {
            Id = new MemberId((ulong)port),
            ClusterId = 1,
            Listen = [new IPEndPoint(IPAddress.Loopback, port)],
            InitialMembers = ports.ToDictionary(static other => new MemberId((ulong)other), other => new DnsEndPoint(_company.Host, other)),
            Tls = Company.InCode(files),
        };
        using KeyValueStore firstState = KeyValueStore.Open(new StoreOptions()), secondState = KeyValueStore.Open(new StoreOptions());
        await using ReplicaHost first = ReplicaHost.Start(OptionsAt(ports[0]), firstState), second = ReplicaHost.Start(OptionsAt(ports[1]), secondState);
        await UntilAsync(() => first.IsConnected(second.Id) && second.IsConnected(first.Id));
    }
}
