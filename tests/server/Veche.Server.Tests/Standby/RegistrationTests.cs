using Grpc.Core;
using Veche.Api.Replication;
using Veche.Server.Standby;
using static Veche.Server.Tests.Auth.LaggingMember;

namespace Veche.Server.Tests.Standby;

/// <summary>What a primary stores about other clusters, on their word and on an operator's.</summary>
public sealed class RegistrationTests : IDisposable
{
    private readonly ScriptedCluster _others = new() { Answer = static _ => throw new RpcException(new Status(StatusCode.Unavailable, "down")) };
    private readonly CallContext _call = new("test", []);
    private readonly StandbyService _service;

    public RegistrationTests()
    {
        _others.Member.Context.Metrics = new Hosting.ReplicaMetrics();
        _service = _others.NewService();
    }

    public void Dispose() => _others.Dispose();

    [Fact]
    public async Task Any_order_of_registrations_and_fences_leaves_the_last_word_on_each()
    {
        var random = new Random(1);
        HashSet<ulong> standbys = [];
        for (int step = 0; step < 60; step++)
        {
            ulong id = (ulong)random.Next(1, 4);
            Task ForgetAsync() => _service.Forget(new() { StandbyClusterId = id }, _call);
            if (random.Next(2) == 0)
            {
                await _service.Attach(new() { Standby = new() { ClusterId = id, Endpoints = { $"https://s{id}.invalid:2379" } } }, _call);
                standbys.Add(id);
            }
            else if (standbys.Remove(id))
            {
                await ForgetAsync();
            }
            else
            {
                Assert.Equal(StatusCode.NotFound, (await RefusedAsync(ForgetAsync)).Code);
            }

            bool lifts = random.Next(2) == 0;
            StandbyStatus status = await _service.Fence(new() { Lift = lifts }, _call);

            Assert.Equal(standbys, status.State.Standbys.Select(static standby => standby.ClusterId).ToHashSet());
            Assert.Equal(lifts ? ("primary", true) : ("fenced", false), (status.RoleName(), status.WhyNotFollowing() is null));
        }
    }

    [Fact]
    public async Task A_cluster_that_cannot_be_stored_or_shown_is_neither_a_standby_nor_a_successor()
    {
        RemoteCluster good = _others.Remote;
        RemoteCluster?[] bad =
        [
            null,
            new() { ClusterId = 1 },
            new(good) { Kind = RemoteCluster.Types.Kind.Etcd },
            new(good) { Endpoints = { "" } },
            new(good) { Endpoints = { "https://root:secret@s.invalid:2379" } },
            new(good) { Endpoints = { $"https://s.invalid:{new string('0', Sources.MaxEndpointLength)}1" } },
            new(good) { Endpoints = { Enumerable.Repeat("https://s.invalid:2379", Sources.MaxEndpoints) } },
            new(good) { Divergence = new string('x', Sources.MaxEndpointLength + 1) },
        ];

        await Assert.AllAsync(bad, async remote =>
        {
            Assert.Equal(StatusCode.InvalidArgument, (await RefusedAsync(() => _service.Attach(new() { Standby = remote }, _call))).Code);
            Assert.Equal(StatusCode.InvalidArgument, (await RefusedAsync(() => _service.Demote(new() { Successor = remote, Attempt = 1 }, _call))).Code);
        });
        Assert.Equal(0, _others.Member.Store.AppliedIndex);
    }

    [Fact]
    public async Task A_switchover_is_refused_unless_the_primary_can_call_its_standby()
    {
        Task<StandbyStatus> CallBackAsync() => _service.CallBack(new() { StandbyClusterId = ScriptedCluster.Id }, _call);
        Assert.Contains("has not registered", (await RefusedAsync(CallBackAsync)).Text, StringComparison.Ordinal);

        await _service.Attach(new() { Standby = _others.Remote }, _call);
        Assert.Contains("cannot call the standby", (await RefusedAsync(CallBackAsync)).Text, StringComparison.Ordinal);

        _others.Answer = static _ => ScriptedCluster.Report();
        Assert.True((await CallBackAsync()).IsPrimary());
    }
}
