using Veche.Log;

namespace Veche.Replica.Forks;

/// <summary>
/// Remembers that a member has met a later forced start of its own history. Otherwise it would take writes again after a restart, whenever the forced side
/// is out of reach. Only an operator removes the mark: by deleting its file, or by forcing this member.
/// </summary>
internal static class Superseded
{
    public const string WayBack = $"delete the file '{LogFiles.Superseded}' beside this member's log";

    public static bool IsMarked(IDisk disk) => disk.Exists(LogFiles.Superseded);

    public static void Mark(IDisk disk)
    {
        using (IDiskFile file = disk.Open(LogFiles.Superseded))
        {
            file.Sync();
        }

        disk.SyncDirectory();
    }

    public static void Clear(IDisk disk)
    {
        if (IsMarked(disk))
        {
            disk.Delete(LogFiles.Superseded);
            disk.SyncDirectory();
        }
    }
}
