using Veche.Api.Replication;

namespace Veche.Store.Tests.Standby;

/// <summary>States and reports as tests write them. The cluster under test is number 2, the other one is number 1, and both begin in epoch 1.</summary>
internal static class StandbyStates
{
    public const ulong OwnId = 2;

    public static RemoteCluster Remote(ulong id, string divergence = "", bool isIndirect = false) =>
        new() { ClusterId = id, Endpoints = { $"http://site{id}" }, Divergence = divergence, IsIndirect = isIndirect };

    /// <summary>Clusters with ids from 10 on.</summary>
    public static IEnumerable<RemoteCluster> Remotes(int count) => Enumerable.Range(10, count).Select(static id => Remote((ulong)id));

    public static Epoch Planned(ulong id, long fork) => new() { Id = id, ForkRevision = fork };

    public static Epoch Forced(ulong id, long fork) => new() { Id = id, ForkRevision = fork, IsForced = true };

    public static StandbyState Primary(params Epoch[] later) => new() { Generation = 5, History = { new Epoch { Id = 1 }, later } };

    /// <summary>A primary that has no epoch in common with the others.</summary>
    public static StandbyState Stranger(params Epoch[] later) => new() { History = { new Epoch { Id = 77 }, later } };

    public static StandbyState StandbyOf(ulong source, params Epoch[] later) => new(Primary(later)) { Role = ClusterRole.Standby, Source = Remote(source) };

    public static StandbyState StandbyOfKind(RemoteCluster.Types.Kind kind) => new(StandbyOf(1)) { Source = new(Remote(1)) { Kind = kind } };

    public static StandbyState Knowing(this StandbyState state, params IEnumerable<RemoteCluster> others) => new(state) { Standbys = { others } };

    public static StandbyState InRole(this StandbyState state, ClusterRole role) => new(state) { Role = role };

    public static SourceReport ReportOf(StandbyState state) => new() { ClusterId = 1, State = state, Revision = 3 };

    public static void AssertSays(string part, string? problem) => Assert.Contains(part, problem, StringComparison.Ordinal);
}
