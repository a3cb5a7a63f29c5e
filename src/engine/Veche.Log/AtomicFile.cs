// With RealDisk, this is where the deterministic core ends and the file system begins.
#pragma warning disable RS0030

namespace Veche.Log;

/// <summary>
/// A file that is written under a temporary name, and gets its final name only when it is complete and synced. After a crash that name holds the old content or
/// the new. Disposing without <see cref="Commit"/> deletes what was written.
/// </summary>
/// <remarks>Every method throws <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/> when a write, a sync or the rename fails.</remarks>
internal sealed class AtomicFile : IDisposable
{
    private readonly string _path;
    private readonly string _temporaryPath;

    /// <summary>Begins a file.</summary>
    /// <param name="path">Its final name. A file of that name stays as it is until <see cref="Commit"/>.</param>
    /// <param name="temporaryPath">Its name meanwhile, on the same file system. A file of that name is overwritten.</param>
    /// <param name="ownerOnly">No other user may read it.</param>
    public AtomicFile(string path, string temporaryPath, bool ownerOnly = false)
    {
        _path = path;
        _temporaryPath = temporaryPath;
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.ReadWrite, Share = FileShare.None, BufferSize = 0 };
        if (ownerOnly && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            Stream = new FileStream(temporaryPath, options);

            // A file that an earlier attempt left behind has kept its mode.
            File.SetUnixFileMode(Stream.SafeFileHandle, options.UnixCreateMode.Value);
        }
        else
        {
            Stream = new FileStream(temporaryPath, options);
        }
    }

    /// <summary>The content, to write and to read back. It has no buffer.</summary>
    public FileStream Stream { get; }

    /// <summary>Creates or replaces a file in one call. The temporary name is the final one with <c>.tmp</c> added.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content, bool ownerOnly = false)
    {
        using var file = new AtomicFile(path, path + ".tmp", ownerOnly);
        file.Stream.Write(content);
        file.Commit();
    }

    /// <summary>Syncs the file, renames it, and syncs its directory. <see cref="DurablePath.Move"/> says what a failure of the last step leaves.</summary>
    public void Commit()
    {
        DiskSync.SyncFile(Stream);
        Stream.Dispose();
        DurablePath.Move(_temporaryPath, _path);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Stream.Dispose();
        if (File.Exists(_temporaryPath))
        {
            File.Delete(_temporaryPath);
        }
    }
}
