using System.Runtime.InteropServices;
using Veche.Log;

namespace Veche.Hosting;

/// <summary>
/// Tells a copy of a log's directory from the original, by a file that holds its own time of birth. Linux lets no program set that. Every start makes the file
/// anew, so a copy that is written over the original is noticed too. A moved directory and a snapshot of the volume keep the time.
/// </summary>
internal static partial class BirthFile
{
    private const int CurrentDirectory = -100;
    private const uint BirthMask = 0x800;

    /// <summary>In <c>struct statx</c>: seconds, then nanoseconds.</summary>
    private const int BirthOffset = 80, BirthBytes = 12, StatusBytes = 256;

    private static readonly bool HasBirthTimes =
        OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "statx", out _);

    public static bool ShowsCopy(string? directory) => directory is not null && Path.Combine(directory, LogFiles.Birth) is var path
        && BirthOf(path) is { } birth && !birth.AsSpan().SequenceEqual(File.ReadAllBytes(path));

    /// <summary>From now on these files are the original. On a full disk, the last file stays.</summary>
    public static void Renew(IDisk disk, string? directory)
    {
        const string Next = LogFiles.Birth + "-next";
        if (directory is null || BirthOf(directory) is null)
        {
            return;
        }

        try
        {
            disk.Delete(Next);
            using (IDiskFile file = disk.Open(Next))
            {
                file.Write(0, BirthOf(Path.Combine(directory, Next)));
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

    /// <summary>Null if there is no such file, or its file system keeps no such time.</summary>
    private static byte[]? BirthOf(string path)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        return HasBirthTimes && Status(CurrentDirectory, path, flags: 0, BirthMask, status) == 0 && (BitConverter.ToUInt32(status) & BirthMask) != 0
            ? status.Slice(BirthOffset, BirthBytes).ToArray()
            : null;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Status(int directory, string path, int flags, uint mask, Span<byte> status);
}
