using System.Runtime.InteropServices;

// With RealDisk, this is where the deterministic core ends and the file system begins.
#pragma warning disable RS0030

namespace Veche.Log;

/// <summary>The space of a file system, on Linux, macOS and Windows.</summary>
internal static class Volume
{
    private const int Win32Error = unchecked((int)0x80070000);

    /// <summary>What this user may still write into a directory.</summary>
    public static long FreeBytes(string directory) =>
        OperatingSystem.IsWindows() ? AskWindows(directory).Free : new DriveInfo(Path.GetFullPath(directory)).AvailableFreeSpace;

    public static long TotalBytes(string directory) =>
        OperatingSystem.IsWindows() ? AskWindows(directory).Total : new DriveInfo(Path.GetFullPath(directory)).TotalSize;

    /// <summary>ENOSPC, ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL, or a used-up quota.</summary>
    public static bool IsFull(Exception error) => error is IOException { HResult: 28 or (Win32Error | 39) or (Win32Error | 112) } || IsOverQuota(error);

    /// <summary>EDQUOT or ERROR_DISK_QUOTA_EXCEEDED.</summary>
    public static bool IsOverQuota(Exception error) =>
        error is IOException && (error.HResult == (OperatingSystem.IsMacOS() ? 69 : 122) || error.HResult == (Win32Error | 1295));

    /// <summary>There DriveInfo takes only the drive letter: it refuses a share, and overlooks a volume that is mounted in a folder.</summary>
    private static (long Free, long Total) AskWindows(string directory) =>
        GetDiskFreeSpaceExW(Path.GetFullPath(directory + '\\'), out long free, out long total, out _)
            ? (free, total)
            : throw new IOException($"{Marshal.GetLastPInvokeErrorMessage()} The free space of {directory} is unknown.");

    [DllImport("kernel32", CharSet = CharSet.Unicode, SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static extern bool GetDiskFreeSpaceExW(string directory, out long freeToCaller, out long total, out long free);
}
