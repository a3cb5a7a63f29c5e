using Veche.Api;
using Veche.Api.Replication;
using static Veche.Api.AlarmRequest.Types;

namespace Veche.Server.Standby.Etcd;

/// <summary>
/// The gateways are the fence. A NOSPACE alarm is a second one, for clients that bypass them: it stops puts and grants.
/// After the promotion, a CORRUPT alarm stops deletions too.
/// </summary>
internal sealed partial class EtcdSource
{
    public async Task<IReadOnlyList<string>> PrepareTakeoverAsync(bool allowsDirectClients, CancellationToken cancellationToken)
    {
        (int members, ulong[] fences) = await OnAnyAsync(
            async member => (
                await member.CountMembersAsync(cancellationToken).ConfigureAwait(false), await FencesAsync(member, cancellationToken).ConfigureAwait(false)),
            cancellationToken).ConfigureAwait(false);
        if (fences.FirstOrDefault(id => !FenceAlarm.IsLeftOver(id, standby.ClusterId, standby.State())) is not 0 and var foreign)
        {
            throw new SourceException(
                $"another standby has fenced etcd, by the alarm {foreign}, and may have taken over; only if it has not, run 'etcdctl alarm disarm'");
        }

        var before = await CountDirectCallsAsync(cancellationToken).ConfigureAwait(false);
        await Task.Delay(DirectClients.Window, standby.Time, cancellationToken).ConfigureAwait(false);
        var after = await CountDirectCallsAsync(cancellationToken).ConfigureAwait(false);
        return DirectClients.Judge(
            standby.State().Gateways.Count, members,
            [.. before.Zip(after, static (first, second) => (
                first.Url, second.Answer >= first.Answer ? second.Answer - first.Answer : null,
                first.Problem ?? second.Problem ?? "it does not count its calls, or has restarted"))],
            allowsDirectClients);
    }

    public Task<long> FenceAsync(StandbyCommand.Types.Demote demote, CancellationToken cancellationToken) => OnAnyAsync(
        async member =>
        {
            // etcd grants no lease under the alarm. So either a gateway's veto fails, or the second look finds it. The first spares released clients.
            ulong id = FenceAlarm.IdOf(standby.ClusterId, demote.Attempt);
            if (!await IsVetoedAsync(member, id, cancellationToken).ConfigureAwait(false))
            {
                await AlarmAsync(member, AlarmAction.Activate, id, cancellationToken).ConfigureAwait(false);
                long revision = (await ReadPositionAsync(member, cancellationToken).ConfigureAwait(false)).Revision;
                if (!await IsVetoedAsync(member, id, cancellationToken).ConfigureAwait(false))
                {
                    return revision;
                }

                await AlarmAsync(member, AlarmAction.Deactivate, id, cancellationToken).ConfigureAwait(false);
            }

            throw new SourceException("a gateway has waited too long for this attempt, and has released its clients");
        },
        cancellationToken);

    public Task UnfenceAsync(ulong attempt, CancellationToken cancellationToken) =>
        OnAnyAsync(member => AlarmAsync(member, AlarmAction.Deactivate, FenceAlarm.IdOf(standby.ClusterId, attempt), cancellationToken), cancellationToken);

    public Task CloseAsync(CancellationToken cancellationToken) =>
        OnAnyAsync(member => member.CallAsync(FenceAlarm.CloseAsync, cancellationToken), cancellationToken);

    private static async Task<bool> IsVetoedAsync(EtcdMember member, ulong id, CancellationToken cancellationToken) =>
        (await member.LeasesAsync(cancellationToken).ConfigureAwait(false)).Leases.Any(lease => lease.ID == (long)id);

    private static Task<AlarmResponse> AlarmAsync(EtcdMember member, AlarmAction action, ulong id, CancellationToken cancellationToken) => member.CallAsync(
        (invoker, options) => new Maintenance.MaintenanceClient(invoker)
            .AlarmAsync(new AlarmRequest { Action = action, MemberID = id, Alarm = AlarmType.Nospace }, options).ResponseAsync,
        cancellationToken);

    /// <summary>The alarms by which standbys have fenced etcd. Listing them writes to etcd's log, so the status is asked first.</summary>
    private static async Task<ulong[]> FencesAsync(EtcdMember member, CancellationToken cancellationToken) =>
        (await member.StatusAsync(cancellationToken).ConfigureAwait(false)).Errors.Count == 0
            ? []
            : [.. (await AlarmAsync(member, AlarmAction.Get, 0, cancellationToken).ConfigureAwait(false)).Alarms
                .Select(static alarm => alarm.MemberID).Where(FenceAlarm.IsFence)];

    private async Task DisarmLeftOversAsync(EtcdMember member, CancellationToken cancellationToken)
    {
        StandbyState state = standby.State();
        ulong[] fences = state.Takeover is null ? await FencesAsync(member, cancellationToken).ConfigureAwait(false) : [];
        _fencedByAnother = fences.All(id => FenceAlarm.IsOf(id, standby.ClusterId))
            ? string.Empty
            : "another standby has fenced etcd, and may have taken over; if so, name that one in 'veche standby follow --source URLS'";
        foreach (ulong id in fences)
        {
            if (FenceAlarm.IsLeftOver(id, standby.ClusterId, state))
            {
                await AlarmAsync(member, AlarmAction.Deactivate, id, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private Task<(string Url, long? Answer, string? Problem)[]> CountDirectCallsAsync(CancellationToken cancellationToken) => OnEachAsync(
        async member =>
        {
            // So that the member has counted a marked call.
            await member.StatusAsync(cancellationToken).ConfigureAwait(false);
            return DirectClients.Count(await member.MetricsAsync(cancellationToken).ConfigureAwait(false));
        });
}
