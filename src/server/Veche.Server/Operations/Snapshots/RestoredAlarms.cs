using Veche.Api;
using Veche.Server.Standby.Etcd;
using Veche.Store.Backups;

namespace Veche.Server.Snapshots;

/// <summary>A restore keeps a snapshot's alarms, as etcd's does. It leaves out a cutover's fence, which is about the retired cluster and not its data.</summary>
internal static class RestoredAlarms
{
    public static bool IsFence(AlarmMember alarm) => FenceAlarm.IsFence(alarm.MemberID);

    public static BackupFile WithoutFence(this BackupFile backup)
    {
        backup.SkipsAlarm = IsFence;
        return backup;
    }

    public static IReadOnlyList<string> WarningsFor(string snapshot)
    {
        using FileStream file = File.OpenRead(snapshot);
        return [.. BackupFile.Open(file, checkHash: false).ReadAlarms().Select(WarningFor).Distinct()];
    }

    private static string WarningFor(AlarmMember alarm) => IsFence(alarm)
        ? "the snapshot is of an etcd that a cutover had fenced. The fence is left out, so this cluster takes writes; "
            + "it lacks those made at the cluster that took over"
        : $"the snapshot has a {alarm.Alarm.ToString().ToUpperInvariant()} alarm, so this cluster refuses puts until you run `veche alarm disarm`";
}
