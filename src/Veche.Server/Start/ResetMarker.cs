using Veche.Log;
using Veche.Replica.Storage;
using Veche.Server.Options;

namespace Veche.Server.Start;

/// <summary>
/// Scripts reset a member of etcd by deleting <c>member/</c>. Veche's data is beside that folder, so a marker in it shows the attempt.
/// There is none while etcd's own files are there, because those may be deleted just to free space.
/// </summary>
internal static class ResetMarker
{
    /// <exception cref="ServerStartException">The marker was deleted, and the data was not.</exception>
    public static void Check(ServerOptions options)
    {
        DataFiles data = DataDirectory.Of(options);
        if (options.Memory || !File.Exists(data.MarkerRecord))
        {
            return;
        }

        if (!data.HasOwnMember || HasEtcdFiles(data))
        {
            data.DeleteMarkerRecord();
        }
        else if (!File.Exists(PathOf(data)))
        {
            throw new ServerStartException(
                $"{data.Etcd} was deleted, which resets a member of etcd. Veche's data is beside that folder, and is still there. "
                + $"If that was a mistake: rm '{data.MarkerRecord}'. To finish the reset: {ResetCommand(options, data)}");
        }
    }

    public static void Keep(ServerOptions options, ServerLog log)
    {
        DataFiles data = DataDirectory.Of(options);
        if (options.Memory || File.Exists(data.MarkerRecord) || HasEtcdFiles(data))
        {
            return;
        }

        if (File.Exists(data.TakeoverRecord) && !File.Exists(PathOf(data)))
        {
            log.NotReset(data.Etcd);
        }

        try
        {
            DurablePath.CreateDirectory(data.Etcd);
            AtomicFile.Write(PathOf(data), []);
            AtomicFile.Write(data.MarkerRecord, []);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.NotMarked(data.Etcd, exception.Message);
        }
    }

    private static string PathOf(DataFiles data) => Path.Combine(data.Etcd, "veche-data-is-beside-this-folder");

    /// <summary>A folder that this user may not read counts too: the takeover says what to do about it.</summary>
    private static bool HasEtcdFiles(DataFiles data)
    {
        try
        {
            return Directory.Exists(data.Etcd) && Directory.GetDirectories(data.Etcd, "snap").Length > 0;
        }
        catch (UnauthorizedAccessException)
        {
            return true;
        }
    }

    private static string ResetCommand(ServerOptions options, DataFiles data) =>
        EtcdLeftovers.MoveAsideCommand(options, "before-reset", data.Autopilot, data.Generation, data.TakeoverRecord);
}
