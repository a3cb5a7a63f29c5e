using Veche.Api;
using Veche.Store;

namespace Veche.Cli.Tests.Client;

public sealed class RestoredAlarmTests
{
    [Theory]
    [InlineData(7777_00000001_000001, "The fence is left out", false)]
    [InlineData(5, "has a NOSPACE alarm", true)]
    public async Task A_restore_names_each_alarm_and_leaves_out_a_fence(ulong id, string warning, bool isKept)
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await new Maintenance.MaintenanceClient(cluster.Members[0].Connect())
            .AlarmAsync(new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = id });
        string snapshot = Path.Combine(cluster.Directory, "saved.db"), data = Path.Combine(cluster.Directory, "restored");
        await Run.CommandAsync("snapshot", "save", snapshot, "--endpoints", cluster.Endpoints[0]);

        Assert.Contains(warning, (await Run.CommandAsync("restore", snapshot, "--data-dir", data)).Error, StringComparison.Ordinal);
        using var store = KeyValueStore.Open(new StoreOptions { DataDirectory = Path.Combine(data, "member/store") });
        Assert.Equal(isKept, store.HasAlarm(AlarmType.Nospace));
    }
}
