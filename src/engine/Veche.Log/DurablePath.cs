// With RealDisk, this is where the deterministic core ends and the file system begins.
#pragma warning disable RS0030

namespace Veche.Log;

/// <summary>Creates, renames and deletes so that the change survives a power loss once the call returns.</summary>
/// <remarks>Every method throws <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/> when the change or its sync fails.</remarks>
internal static class DurablePath
{
    private const int PermissionDenied = 13;
    private const int ReadOnlyFileSystem = 30;

    /// <summary>Creates a directory for its owner alone, with any missing parents. One that exists keeps its permissions.</summary>
    public static void CreateDirectory(string path) => CreateDirectory(FullPathOf(path), ownerOnly: true);

    /// <summary>
    /// Renames a file or a directory, whose content must be synced already. A file replaces one of that name. When the sync fails the rename is undone, unless
    /// it replaced a file: that one is gone, so the new one stays.
    /// </summary>
    public static void Move(string from, string to)
    {
        (from, to) = (FullPathOf(from), FullPathOf(to));
        bool replaces = File.Exists(to);
        Rename(from, to);
        try
        {
            DiskSync.SyncDirectory(ParentOf(to));
            if (ParentOf(from) != ParentOf(to))
            {
                DiskSync.SyncDirectory(ParentOf(from));
            }
        }
        catch (IOException failure) when (!replaces)
        {
            try
            {
                Rename(to, from);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                throw new IOException($"{failure.Message}. {to} may not survive a power loss, and cannot be removed: {exception.Message}", failure.HResult);
            }

            throw;
        }
    }

    /// <summary>Deletes a file, or a directory with everything in it. It need not exist, but its parent must.</summary>
    public static void Delete(string path)
    {
        path = FullPathOf(path);
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }
        else
        {
            File.Delete(path);
        }

        DiskSync.SyncDirectory(ParentOf(path));
    }

    /// <summary>
    /// Without a sync. Windows refuses to replace a file that is open, or to rename a directory with one. Readers and virus scanners let go soon, so there it
    /// is tried for two seconds.
    /// </summary>
    internal static void Rename(string from, string to, Action<int>? sleepMs = null)
    {
        const int AccessDenied = unchecked((int)0x80070005), SharingViolation = unchecked((int)0x80070020);
        for (int pauseMs = 1; ; pauseMs *= 2)
        {
            try
            {
                RenameOnce(from, to);
                return;
            }
            catch (SystemException exception) when (OperatingSystem.IsWindows() && pauseMs <= 1024 && exception.HResult is AccessDenied or SharingViolation)
            {
                (sleepMs ?? Thread.Sleep)(pauseMs);
            }
        }
    }

    /// <summary>One level at a time: after a failure or a kill only the deepest directory can be unsynced, and the next call begins with it.</summary>
    private static void CreateDirectory(string path, bool ownerOnly)
    {
        string parent = ParentOf(path);
        bool isNew = !Directory.Exists(path);
        if (isNew && parent != path)
        {
            CreateDirectory(parent, ownerOnly: false);
        }

        if (ownerOnly && !OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
        else
        {
            Directory.CreateDirectory(path);
        }

        try
        {
            DiskSync.SyncDirectory(parent);
        }
        catch (IOException exception) when (!isNew && exception.HResult is PermissionDenied or ReadOnlyFileSystem)
        {
            // The parent is closed to this user, so no process of this user has left the directory unsynced.
            return;
        }
    }

    private static void RenameOnce(string from, string to)
    {
        if (Directory.Exists(from))
        {
            Directory.Move(from, to);
        }
        else
        {
            File.Move(from, to, overwrite: true);
        }
    }

    private static string FullPathOf(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    private static string ParentOf(string path) => Path.GetDirectoryName(path) ?? path;
}
