using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

// With RealDisk, this is where the deterministic core ends and the file system begins.
#pragma warning disable RS0030

namespace Veche.Log;

/// <summary>
/// Makes files and directories survive a power loss, and reports when that fails. The framework's own flush to disk returns normally when fsync fails, so the
/// build bans it.
/// </summary>
/// <remarks>After a failed sync the kernel may have dropped the data, and a second sync may succeed without it. Write the data again, or stop.</remarks>
internal static class DiskSync
{
    private const int Interrupted = 4;
    private const int InvalidArgument = 22;

    /// <summary>Writes out the stream's buffer, then syncs the file's content and metadata. Its name needs <see cref="SyncDirectory"/>.</summary>
    /// <exception cref="IOException">The write or the sync failed. <see cref="Exception.HResult"/> is the system's error.</exception>
    public static void SyncFile(FileStream file)
    {
        file.Flush();
        Check(Sync(file.SafeFileHandle, dataOnly: false), "fsync", file.Name);
    }

    /// <summary>Syncs the names in a directory: what was created, renamed or deleted there.</summary>
    /// <exception cref="IOException">The directory cannot be opened, or the sync failed. <see cref="Exception.HResult"/> is the system's error.</exception>
    public static void SyncDirectory(string directory)
    {
        if (OperatingSystem.IsWindows())
        {
            SyncDirectoryOnWindows(directory);
            return;
        }

        int descriptor = NativeMethods.Open(directory, NativeMethods.ReadOnlyCloseOnExec);
        if (descriptor < 0)
        {
            Check(Marshal.GetLastPInvokeError(), "open", directory);
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        int error = Sync(handle, dataOnly: false);

        // Some network file systems have no sync for directories, and say so with EINVAL.
        Check(error == InvalidArgument ? 0 : error, "fsync", directory);
    }

    /// <summary>Syncs a file's content and length, but not its times: that saves the log a journal write with each batch.</summary>
    internal static void SyncData(SafeFileHandle file, string directory)
    {
        if (Sync(file, dataOnly: true) is not 0 and int error)
        {
            // Not by its name: the log renames files that are open.
            Check(error, "fdatasync", $"a file in {directory}");
        }
    }

    /// <summary>NTFS writes its journal lazily. A flush of a directory persists it and those above it (MS-FSA, "Flushing Cached Data").</summary>
    private static void SyncDirectoryOnWindows(string directory)
    {
        const FileOptions BackupSemantics = (FileOptions)0x02000000;
        const int InvalidFunction = 1, NotSupported = 50;
        try
        {
            using SafeFileHandle handle = File.OpenHandle(directory, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, BackupSemantics);
            int error = Sync(handle, dataOnly: false);

            // Shares may have no flush for directories.
            Check(error is InvalidFunction or NotSupported ? 0 : error, "FlushFileBuffers", directory);
        }
        catch (UnauthorizedAccessException)
        {
            // A user may create a folder in C:\ but not flush C:\. The first flush of that folder includes its name.
        }
    }

    /// <summary>The system's error, or 0.</summary>
    private static int Sync(SafeFileHandle file, bool dataOnly)
    {
        if (OperatingSystem.IsWindows())
        {
            return NativeMethods.FlushFileBuffers(file) ? 0 : Marshal.GetLastPInvokeError();
        }

        int error;
        do
        {
            error = OperatingSystem.IsMacOS() ? SyncOnMacOS(file)
                : dataOnly && OperatingSystem.IsLinux() ? ErrorOf(NativeMethods.FDataSync(file))
                : ErrorOf(NativeMethods.FSync(file));
        }
        while (error == Interrupted);
        return error;
    }

    /// <summary>There fsync leaves the data in the drive's cache. It is used only on file systems that lack F_FULLFSYNC, never after an I/O error.</summary>
    private static int SyncOnMacOS(SafeFileHandle file)
    {
        const int FullFsync = 51, NoSuchControl = 25, NotSupported = 45;
        int error = ErrorOf(NativeMethods.FileControl(file, FullFsync));
        return error is InvalidArgument or NoSuchControl or NotSupported ? ErrorOf(NativeMethods.FSync(file)) : error;
    }

    private static int ErrorOf(int result) => result == -1 ? Marshal.GetLastPInvokeError() : 0;

    private static void Check(int error, string call, string path)
    {
        if (error != 0)
        {
            // The same numbers as in the framework's exceptions: errno, or a Win32 error as an HRESULT.
            int result = OperatingSystem.IsWindows() ? unchecked((int)0x80070000) | error : error;
            throw new IOException($"{call} failed for {path}: {Marshal.GetPInvokeErrorMessage(error)}", result);
        }
    }

    private static class NativeMethods
    {
        public static int ReadOnlyCloseOnExec => OperatingSystem.IsLinux() ? 0x80000 : OperatingSystem.IsMacOS() ? 0x1000000 : 0;

        [DllImport("libc", EntryPoint = "open", SetLastError = true)]
        public static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

        [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
        public static extern int FSync(SafeFileHandle file);

        [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
        public static extern int FDataSync(SafeFileHandle file);

        [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
        public static extern int FileControl(SafeFileHandle file, int command);

        [DllImport("kernel32", SetLastError = true)]
        [return: MarshalAs(UnmanagedType.Bool)]
        public static extern bool FlushFileBuffers(SafeFileHandle file);
    }
}
