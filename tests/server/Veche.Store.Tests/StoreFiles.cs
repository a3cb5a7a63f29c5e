using System.Runtime.InteropServices;

namespace Veche.Store.Tests;

/// <summary>Looks at the files of a store, and makes writes to them fail as on a full volume. Needs Linux, and no root.</summary>
internal static class StoreFiles
{
    public static string[] DirectoriesIn(string directory) =>
        [.. Directory.GetDirectories(directory).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    /// <summary>The descriptors of this process for files whose path begins so, deleted ones too.</summary>
    public static int[] DescriptorsOf(string prefix)
    {
        Platform.NeedsLinux("/proc");
        return [.. Directory.GetFileSystemEntries("/proc/self/fd")
            .Where(link => TargetOf(link).StartsWith(prefix, StringComparison.Ordinal))
            .Select(static link => int.Parse(Path.GetFileName(link), System.Globalization.CultureInfo.InvariantCulture))];
    }

    /// <summary>From now on, writes through the one open descriptor of such a file find no space.</summary>
    public static void FailWritesTo(string prefix)
    {
        Platform.NeedsLinux("/dev/full");

        // Not by the framework, which would lock the device against other tests.
        const int WriteOnly = 1;
        using var full = new Microsoft.Win32.SafeHandles.SafeFileHandle(Open("/dev/full", WriteOnly), ownsHandle: true);
        int descriptor = Assert.Single(DescriptorsOf(prefix));
        Assert.Equal(descriptor, Dup2((int)full.DangerousGetHandle(), descriptor));
    }

    /// <summary>What a killed process leaves: the files as they are, without what only its memory holds.</summary>
    public static string CopyAsAfterCrash(string directory, string copy)
    {
        foreach (string file in Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Where(static file => Path.GetFileName(file) != "LOCK"))
        {
            string target = Path.Combine(copy, Path.GetRelativePath(directory, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return copy;
    }

    /// <summary>Bytes that do not compress.</summary>
    public static byte[] Noise(int seed, int length)
    {
        byte[] bytes = new byte[length];

        // A seeded Random makes one byte at a time, which takes longer than storing them.
        var random = new Raft.SplitMix64((ulong)seed << 32);
        for (int at = 0; at < length; at += sizeof(ulong))
        {
            ulong next = random.Next();
            MemoryMarshal.AsBytes(new Span<ulong>(ref next))[..Math.Min(sizeof(ulong), length - at)].CopyTo(bytes.AsSpan(at));
        }

        return bytes;
    }

    private static string TargetOf(string link)
    {
        try
        {
            return new FileInfo(link).LinkTarget ?? string.Empty;
        }
        catch (IOException)
        {
            // Another test has closed it meanwhile.
            return string.Empty;
        }
    }

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "dup2")]
    private static extern int Dup2(int from, int to);
}
