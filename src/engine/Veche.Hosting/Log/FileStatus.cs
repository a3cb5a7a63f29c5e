using System.Runtime.InteropServices;

namespace Veche.Hosting;

/// <summary>What Linux says about a file, and .NET does not.</summary>
internal static partial class FileStatus
{
    private const int CurrentDirectory = -100;
    private const uint TypeMask = 1, BirthMask = 0x800;

    /// <summary>In <c>struct statx</c>. The birth is seconds, then nanoseconds.</summary>
    private const int ModeOffset = 28, BirthOffset = 80, BirthBytes = 12, StatusBytes = 256;

    private const int TypeBits = 0xF000, RegularType = 0x8000;

    private static readonly bool IsAvailable = OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "statx", out _);

    /// <summary>Null if there is no such file, or its file system keeps no such time.</summary>
    public static byte[]? BirthOf(string path) => Read(path, BirthMask)?[BirthOffset..(BirthOffset + BirthBytes)];

    /// <summary>Whether the path is a link or a directory, or on Linux a device, a pipe or a socket.</summary>
    public static bool IsSpecial(string path) => (path.Length > 0 && new FileInfo(path).LinkTarget is not null) || Directory.Exists(path)
        || (Read(path, TypeMask) is { } status && (BitConverter.ToUInt16(status, ModeOffset) & TypeBits) != RegularType);

    private static byte[]? Read(string path, uint mask)
    {
        byte[] status = new byte[StatusBytes];
        return IsAvailable && Status(CurrentDirectory, path, flags: 0, mask, status) == 0 && (BitConverter.ToUInt32(status) & mask) != 0 ? status : null;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Status(int directory, string path, int flags, uint mask, Span<byte> status);
}
