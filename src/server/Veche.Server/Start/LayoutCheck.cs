using Veche.Replica.Storage;
using Veche.Server.Options;

namespace Veche.Server.Start;

/// <summary>Decides whether the state goes into <c>member/</c>, and refuses what etcd's runbooks make of a directory that has it beside that folder.</summary>
internal static class LayoutCheck
{
    /// <returns>True for layout 2.</returns>
    /// <exception cref="ServerStartException">The operator has to choose.</exception>
    public static bool Run(ServerOptions options, bool hasEtcdFiles, ServerLog log)
    {
        DataFiles data = DataDirectory.Of(options);
        if (hasEtcdFiles && data.HasLostMarker)
        {
            // A restore has replaced the folder, which the takeover deals with.
            data.DeleteMarkerRecord();
        }

        if (Refusal(data) is { } refusal)
        {
            throw new ServerStartException(refusal);
        }

        if (data.StateOutside is [_, ..] outside && outside.Append(data.MemberFolder).FirstOrDefault(IsLinkOrMountPoint) is { } pinned)
        {
            log.KeepsLayout1(data.MemberFolder, $"{pinned} is a link or a mount point");
            return false;
        }

        return true;
    }

    private static string? Refusal(DataFiles data)
    {
        if (data.HasOnlyMarker)
        {
            return $"{data.MemberFolder} is no backup: it was copied from a data directory in layout 1, where that folder holds only a marker and the data "
                + "is beside it. Put that whole directory back, or restore a snapshot. To start without data, delete the folder";
        }

        if (data.HasLostMarker)
        {
            return $"{data.MemberFolder} was deleted, which resets a member of etcd. This directory has layout 1, so its data is beside that folder, and "
                + $"is still there. If that was a mistake: rm {SafeText.Quote(data.MarkerRecord)}. "
                + $"To finish the reset: {MoveAdvice.Aside(data, "before-reset", [.. data.StateOutside, .. MoveAdvice.LogFilesApart(data)])}";
        }

        if (data.HasTwoStates)
        {
            return $"{data.Root} holds two states: one in {data.MemberFolder}, and one beside that folder, in layout 1. Nothing was changed. "
                + $"To keep the one beside it: {MoveAdvice.Aside(data, "member-unused", [data.MemberFolder, data.MarkerRecord])}. "
                + $"To start from the one in it, as after a restore: {MoveAdvice.Aside(data, "before-restore", data.StateOutside)}";
        }

        // The state would move one level down, and the directory above would then seem empty.
        string path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(data.Root));
        var above = DataFiles.OfServer(Path.GetDirectoryName(path) ?? path);
        return above.MemberFolder == path && File.Exists(above.Guard)
            ? $"{data.Root} is the folder member/ of a data directory. Use --data-dir {SafeText.Quote(above.Root)}"
            : null;
    }

    private static bool IsLinkOrMountPoint(string path) =>
        new FileInfo(path).LinkTarget is not null || Directory.GetLogicalDrives().Contains(Paths.Resolve(path));
}
