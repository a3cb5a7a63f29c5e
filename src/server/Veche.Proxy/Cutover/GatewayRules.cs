using Veche.Api.Replication;

namespace Veche.Proxy.Cutover;

internal enum Order
{
    SendToEtcd,

    /// <summary>Hold the clients, and tell the standby so.</summary>
    Hold,

    /// <summary>Hold the clients, but do not let the standby take over.</summary>
    HoldUnconfirmed,

    SendToVeche,

    /// <summary>The standby is not that of this gateway's etcd: send clients to etcd, whatever the standby does.</summary>
    IgnoreStandby,

    /// <summary>A cutover has fenced etcd, and the Veche cluster knows of none, as after its restore. Neither is known to have the clients' data.</summary>
    SendNowhere,
}

/// <summary>What a gateway does in each state of the standby.</summary>
internal static class GatewayRules
{
    /// <summary>After an abort etcd refuses puts until its alarm is disarmed. Clients wait so long for that; then they get at least reads again.</summary>
    public static readonly TimeSpan DisarmWait = TimeSpan.FromSeconds(3);

    /// <summary>So long after an attempt's timeout, a gateway that has not heard the outcome vetoes the attempt.</summary>
    public static readonly TimeSpan VetoDelay = TimeSpan.FromSeconds(1);

    /// <param name="state">Read after the gateway's registration was committed.</param>
    /// <param name="etcdId">The cluster id of the gateway's etcd; null when it has not answered.</param>
    /// <param name="abortingFor">How long the gateway has known that the attempt is being aborted.</param>
    /// <param name="isEtcdFenced">etcd has the alarm of a cutover.</param>
    public static Order Decide(StandbyState state, ulong? etcdId, TimeSpan abortingFor, bool isEtcdFenced = false)
    {
        // The first epoch is etcd's, and a promotion adds the second. A cluster that does not follow yet is a primary too, but has no such history.
        bool wasPromoted = state.History.Count > 1 && state.Source?.Kind != RemoteCluster.Types.Kind.Etcd;
        ulong? followed = wasPromoted ? state.History[0].Id : state.Source?.ClusterId;
        if (etcdId is not null && followed is not null && followed != etcdId)
        {
            return Order.IgnoreStandby;
        }

        return state.Takeover switch
        {
            _ when wasPromoted => Order.SendToVeche,
            _ when isEtcdFenced && state.Source is null => Order.SendNowhere,
            null => Order.SendToEtcd,
            { IsAborting: true } => abortingFor < DisarmWait ? Order.HoldUnconfirmed : Order.SendToEtcd,

            // Not even a gateway that has just started may use etcd: the standby may have drained it already, and the alarm does not stop deletions.
            _ => etcdId is null ? Order.HoldUnconfirmed : Order.Hold,
        };
    }
}
