using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Remote;

namespace Veche.Drills;

/// <summary>Finds out the settings of the members that a drill has to respect. etcd's API tells neither of them.</summary>
internal static class ClusterLimits
{
    /// <summary>By the member's place in the list. etcd before 3.6 has its quota only among its metrics.</summary>
    public static async Task<Dictionary<int, Quota>> QuotasAsync(EndpointStatus[] members, Connection connection, CancellationToken cancellationToken)
    {
        using var metrics = new MetricsStatus(connection);
        long?[] quotas = await Task.WhenAll(members.Select(QuotaAsync)).ConfigureAwait(false);
        return quotas.Index().Where(static quota => quota.Item is not null).ToDictionary(
            static quota => quota.Index, quota => new Quota(quota.Item > 0 ? quota.Item.Value : long.MaxValue, CountsFile: members[quota.Index].More is null));

        async Task<long?> QuotaAsync(EndpointStatus member)
        {
            if (member is not { Response.DbSizeQuota: 0, View: not { IsWitness: true } })
            {
                return member.Response?.DbSizeQuota;
            }

            return await metrics.ReadAsync(member.Endpoint, cancellationToken).ConfigureAwait(false) is { } text
                ? (long?)Metrics.Parse(text).Sum("etcd_server_quota_backend_bytes")
                : null;
        }
    }

    /// <summary>The longest one, from what Veche's members say of themselves; null for etcd.</summary>
    public static async Task<TimeSpan?> ToldElectionTimeoutAsync(EndpointStatus[] members, Connection connection)
    {
        var request = new OverviewRequest { SinceMs = long.MaxValue };
        OverviewReply? overview = members.FirstOrDefault(static member => member is { IsHealthy: true, View.IsWitness: false }) is { } asked
            ? await TryAsync(connection, asked, (member, options) => new Api.Members.Members.MembersClient(member).OverviewAsync(request, options))
                .ConfigureAwait(false)
            : null;
        return overview?.Members.Max(static member => member.Now?.ElectionTimeoutMs) is > 0 and int ms ? TimeSpan.FromMilliseconds(ms) : null;
    }

    /// <summary>
    /// The longest one, to the second. etcd raises a lease's time to live to one and a half election timeouts, so this grants and revokes a lease.
    /// </summary>
    public static async Task<TimeSpan?> ElectionTimeoutByLeaseAsync(EndpointStatus[] members, Connection connection)
    {
        long?[] shortest = await Task.WhenAll(members.Where(static member => member is { IsHealthy: true, IsLearner: false }).Select(async voter =>
        {
            if (await TryAsync(connection, voter, static (member, options) =>
                new Lease.LeaseClient(member).LeaseGrantAsync(new LeaseGrantRequest { TTL = 1 }, options)).ConfigureAwait(false) is not { } lease)
            {
                return default(long?);
            }

            await TryAsync(connection, voter, (member, options) =>
                new Lease.LeaseClient(member).LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease.ID }, options)).ConfigureAwait(false);
            return lease.TTL;
        })).ConfigureAwait(false);

        // etcd allows 50 s at most.
        return shortest.Max() is > 0 and <= 75 and long seconds ? TimeSpan.FromSeconds(Math.Max(1, seconds * 2 / 3)) : null;
    }

    private static async Task<T?> TryAsync<T>(Connection connection, EndpointStatus member, Connection.Call<T> call)
        where T : class
    {
        try
        {
            return await connection.AskAsync(member.Endpoint, call, connection.Settings.Timeout, CancellationToken.None).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
