using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;

namespace Veche.Server.Standby.Etcd;

/// <summary>
/// The member id of the NOSPACE alarm that fences etcd. In decimal, as etcdctl lists it, it is 7777, the last eight digits of the standby's cluster id,
/// and the last six of the attempt. So a request that is delayed cannot disarm the alarm of a later attempt, or of another standby.
/// </summary>
internal static class FenceAlarm
{
    public const string Warning = "a cutover to Veche has fenced this etcd: use the Veche cluster. "
        + "Run `etcdctl alarm disarm` only if that has not taken over, or both would accept writes. It also frees a cluster that was restored with the fence";

    private const ulong Prefix = 7777;
    private const ulong Clusters = 100_000_000;
    private const ulong Attempts = 1_000_000;

    public static ulong IdOf(ulong standbyId, ulong attempt) => (((Prefix * Clusters) + (standbyId % Clusters)) * Attempts) + (attempt % Attempts);

    public static bool IsFence(ulong id) => id / Attempts / Clusters == Prefix;

    public static bool IsOf(ulong id, ulong standbyId) => id / Attempts == IdOf(standbyId, 0) / Attempts;

    /// <summary>Whether a line of etcd's status, such as "memberID:7 alarm:NOSPACE", is of a fence.</summary>
    public static bool IsFence(string error) => error.Split(':', ' ').Any(static word => ulong.TryParse(word, out ulong id) && IsFence(id));

    /// <summary>
    /// After a promotion, adds a CORRUPT alarm to each fence. Under that, etcd refuses deletions too.
    /// </summary>
    /// <returns>Whether etcd has a fence.</returns>
    public static async Task<bool> CloseAsync(CallInvoker etcd, CallOptions options)
    {
        var client = new Maintenance.MaintenanceClient(etcd);
        AlarmResponse raised = await client.AlarmAsync(new AlarmRequest(), options).ConfigureAwait(false);
        ulong[] fences = [.. raised.Alarms.Select(static alarm => alarm.MemberID).Where(IsFence).Distinct()];
        foreach (ulong id in fences)
        {
            var close = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = id, Alarm = AlarmType.Corrupt };
            await client.AlarmAsync(close, options).ConfigureAwait(false);
        }

        return fences.Length > 0;
    }

    /// <summary>
    /// The alarm's attempt has ended without a promotion, so its request arrived late. The state may be old: an attempt that it does not know yet has
    /// at least its generation.
    /// </summary>
    public static bool IsLeftOver(ulong id, ulong standbyId, StandbyState state) =>
        state is { Role: ClusterRole.Standby, Takeover: null, History.Count: 1 }
        && IsOf(id, standbyId) && id % Attempts < state.Generation % Attempts;
}
