using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Proxy.Cutover;
using Veche.Proxy.Gateway;
using Veche.Server;
using Veche.Server.Standby.Etcd;

namespace Veche.Proxy.Tests.Cutover;

/// <summary>A gateway is registered only while it has its port. These gateways hold all calls, so none contacts a member.</summary>
public sealed class GatewayRegistrationTests : IAsyncLifetime
{
    private readonly StoppedClock _clock = new();
    private ScriptedMember _member = null!;

    public async ValueTask InitializeAsync() => _member = await ScriptedMember.StartAsync();

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Fact]
    public async Task A_gateway_that_cannot_listen_never_registers()
    {
        await using CutoverGateway first = await StartAsync(new Links());
        var links = new Links();

        await Assert.ThrowsAsync<ServerStartException>(() => StartAsync(links, new Uri(first.Address).Authority));
        Assert.False(links.HasPolled);
    }

    [Fact]
    public async Task A_gateway_has_stopped_serving_when_it_removes_its_registration()
    {
        var links = new Links();
        CutoverGateway gateway = await StartAsync(links);
        using var client = new TcpClient("127.0.0.1", new Uri(gateway.Address).Port);
        using var answers = new StreamReader(client.GetStream());
        async Task<bool> IsServedAsync()
        {
            try
            {
                await answers.BaseStream.WriteAsync("GET /v3/gateway HTTP/1.1\r\nHost: g\r\n\r\n"u8.ToArray());
                while (await answers.ReadLineAsync() is { } line)
                {
                    if (line.Contains("sendsTo", StringComparison.Ordinal))
                    {
                        return true;
                    }
                }

                return false;
            }
            catch (IOException)
            {
                return false;
            }
        }

        List<bool> served = [await IsServedAsync()];
        links.Leaving = async () => served.Add(await IsServedAsync());
        await gateway.DisposeAsync();
        Assert.Equal([true, false], served);
    }

    [Fact]
    public async Task A_standby_that_calls_during_a_hold_is_refused_and_not_held()
    {
        await using CutoverGateway gateway = await StartAsync(new Links());
        using var channel = GrpcChannel.ForAddress(gateway.Address);
        _clock.TimerCreated = static fire => fire();

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(async () => await new KV.KVClient(channel).RangeAsync(
            new RangeRequest { Key = B("k") }, [new(DirectClients.MarkHeader, DirectClients.Mark)]));
        Assert.Equal(StatusCode.FailedPrecondition, refusal.StatusCode);
        _clock.TimerCreated = static _ => { };
    }

    private Task<CutoverGateway> StartAsync(Links links, string address = "127.0.0.1:0") => CutoverGateway.StartAsync(
        new GatewayOptions { ListenAddress = address, Endpoints = [_member.Address], Cutover = new CutoverOptions([_member.Address]) { Name = "g" } },
        NullLoggerFactory.Instance,
        _clock,
        links);

    /// <summary>Answers only the poll that leaves.</summary>
    private sealed class Links : IGatewayLinks
    {
        public bool HasPolled { get; private set; }

        public Func<Task> Leaving { get; set; } = static () => Task.CompletedTask;

        public Task<(ulong Id, bool IsFenced)> AskEtcdAsync(CancellationToken cancellationToken) => Task.FromResult((States.EtcdId, false));

        public Task VetoAsync(ulong fenceId, CancellationToken cancellationToken) => throw new InvalidOperationException("there is no attempt");

        public Task RemoveVetoAsync(ulong fenceId, CancellationToken cancellationToken) => throw new InvalidOperationException("there is no attempt");

        public Task CloseEtcdAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task DisarmAsync(ulong fenceId, CancellationToken cancellationToken) => throw new InvalidOperationException("there is no attempt");

        public async Task<(StandbyState State, int Member)> PollAsync(GatewayPoll poll, CancellationToken cancellationToken)
        {
            HasPolled = true;
            await (poll.Leaves ? Leaving() : Task.Delay(Timeout.Infinite, cancellationToken));
            return (new StandbyState(), 0);
        }
    }
}
