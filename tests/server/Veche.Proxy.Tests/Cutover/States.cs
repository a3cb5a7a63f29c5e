using Veche.Api.Replication;

namespace Veche.Proxy.Tests.Cutover;

/// <summary>The states of a standby of the etcd <see cref="EtcdId"/>.</summary>
internal static class States
{
    public const ulong EtcdId = 77;

    public static StandbyState Following(ulong generation = 3) => new()
    {
        Role = ClusterRole.Standby,
        Generation = generation,
        Source = new RemoteCluster { Kind = RemoteCluster.Types.Kind.Etcd, ClusterId = EtcdId },
        History = { new Epoch { Id = EtcdId } },
    };

    public static StandbyState TakingOver(ulong attempt = 4, bool isAborting = false)
    {
        StandbyState state = Following(isAborting ? attempt + 1 : attempt);
        state.Takeover = new Takeover { Attempt = attempt, IsAborting = isAborting, TimeoutMs = 5000 };
        return state;
    }

    public static StandbyState Promoted(ClusterRole role = ClusterRole.Primary) =>
        new() { Role = role, Generation = 99, History = { new Epoch { Id = EtcdId }, new Epoch { Id = 1, ForkRevision = 10 } } };
}
