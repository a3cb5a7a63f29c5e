using Veche.Log;

namespace Veche.Hosting;

/// <summary>
/// Tells a copy of a log's directory from the original, by a file that holds its own time of birth. Linux lets no program set that. Every start makes the file
/// anew, so a copy that is written over the original is noticed too. A moved directory and a snapshot of the volume keep the time.
/// </summary>
internal static class BirthFile
{
    public static bool ShowsCopy(string? directory) => directory is not null && Path.Combine(directory, LogFiles.Birth) is var path
        && FileStatus.BirthOf(path) is { } birth && !birth.AsSpan().SequenceEqual(File.ReadAllBytes(path));

    /// <summary>From now on these files are the original. On a full disk, the last file stays.</summary>
    public static void Renew(IDisk disk, string? directory)
    {
        const string Next = LogFiles.Birth + "-next";
        if (directory is null || FileStatus.BirthOf(directory) is null)
        {
            return;
        }

        try
        {
            disk.Delete(Next);
            using (IDiskFile file = disk.Open(Next))
            {
                file.Write(0, FileStatus.BirthOf(Path.Combine(directory, Next)));
                file.Sync();
            }

            disk.Rename(Next, LogFiles.Birth);
            disk.SyncDirectory();
        }
        catch (IOException exception) when (Volume.IsFull(exception))
        {
            disk.Delete(Next);
        }
    }
}
