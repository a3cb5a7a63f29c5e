using Microsoft.Win32.SafeHandles;

// With RealDisk, this is where the deterministic core ends and the file system begins.
#pragma warning disable RS0030

namespace Veche.Log;

/// <summary>Files that only their owner can read, also in a directory that is open to others, such as a mount point.</summary>
internal static class PrivateFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    public static FileStream Open(string path, FileMode mode, FileShare share)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.ReadWrite, Share = share, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }

        return new FileStream(path, options);
    }

    /// <summary>Opens or creates a file. One that all users could read is closed to them.</summary>
    public static SafeFileHandle OpenHandle(string path)
    {
        if (File.Exists(path))
        {
            Restrict(path);
        }
        else
        {
            // File.OpenHandle takes no mode, and a reader that came before a chmod would keep its access.
            Open(path, FileMode.OpenOrCreate, Shared).Dispose();
        }

        return File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, Shared);
    }

    private static void Restrict(string path)
    {
        try
        {
            // A link may lead to a file that is not the member's.
            var file = new FileInfo(path);
            if (!OperatingSystem.IsWindows() && file.LinkTarget is null && file.UnixFileMode.HasFlag(UnixFileMode.OtherRead))
            {
                file.UnixFileMode &= OwnerOnly;
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Another user owns it, or the file system has no modes. That must not stop the member.
            return;
        }
    }
}
