using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Server;

namespace Veche.Proxy.Tests;

/// <summary>Members in this process with proxies before them, spoken to over real sockets.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    private readonly List<IAsyncDisposable> _owned = [];
    private Veche.Testing.TestCluster _cluster = null!;

    public VecheServer[] Members { get; private set; } = [];

    public static async Task<TestCluster> StartAsync(int count = 1)
    {
        var cluster = new TestCluster
        {
            _cluster = await Clusters.StartAsync(count),
        };
        cluster.Members = [.. cluster._cluster.Members.Select(static member => member.Server)];
        return cluster;
    }

    /// <summary>Shuts a member down. Returns when the others no longer take it for their leader.</summary>
    public Task StopAsync(ulong id) => _cluster.StopAsync(_cluster.Members.Single(member => member.Id.Value == id));

    /// <summary>A client of a member, past all proxies.</summary>
    public CallInvoker Direct(int member = 0) => Client(Members[member].ClientAddresses[0]);

    /// <summary>A client of a new proxy.</summary>
    public async Task<CallInvoker> ProxyAsync(GrpcProxyOptions? options = null) => Client((await StartProxyAsync(options)).Addresses[0]);

    /// <param name="options">All but where it listens, and whom it connects to.</param>
    /// <param name="endpoints">How many of the members it is told of.</param>
    /// <param name="loggers">Where its log goes.</param>
    /// <param name="time">Its clock.</param>
    public async Task<GrpcProxy> StartProxyAsync(
        GrpcProxyOptions? options = null, int endpoints = int.MaxValue, ILoggerFactory? loggers = null, TimeProvider? time = null)
    {
        options ??= new GrpcProxyOptions();
        options = options with { Endpoints = [.. Members.Take(endpoints).Select(static member => member.ClientAddresses[0])], ListenAddress = "127.0.0.1:0" };
        GrpcProxy proxy = await GrpcProxy.StartAsync(options, loggers ?? NullLoggerFactory.Instance, time ?? new PatientClock());
        _owned.Add(proxy);
        return proxy;
    }

    public CallInvoker Client(string address)
    {
        var channel = GrpcChannel.ForAddress(address, new GrpcChannelOptions { MaxReceiveMessageSize = null });
        _owned.Add(new Owned(channel));
        return channel.CreateCallInvoker();
    }

    /// <summary>A number from a member's metrics.</summary>
    public async Task<long> MeterAsync(string name, int member = 0)
    {
        using var http = new HttpClient();
        string text = await http.GetStringAsync(Members[member].ClientAddresses[0] + "/metrics");
        return (long)double.Parse(
            text.Split('\n').Single(line => line.StartsWith(name + " ", StringComparison.Ordinal)).Split(' ')[1],
            System.Globalization.CultureInfo.InvariantCulture);
    }

    /// <summary>Waits until it says so.</summary>
    public Task UntilAsync(string name, long value) => Until.UntilAsync(async () => await MeterAsync(name) == value, $"{name} is {value}");

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable owned in Enumerable.Reverse(_owned))
        {
            await owned.DisposeAsync();
        }

        await _cluster.DisposeAsync();
    }

    /// <summary>Runs in real time. A proxy whose clock is not the system's has no connect timeout, which a busy machine would exceed.</summary>
    private sealed class PatientClock : TimeProvider;

    private sealed class Owned(IDisposable inner) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            inner.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
