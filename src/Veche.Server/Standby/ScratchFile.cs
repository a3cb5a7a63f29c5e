using Veche.Replica.Storage;
using Veche.Server.Options;

namespace Veche.Server.Standby;

/// <summary>A file for a source's snapshot, on the volume of the data. It has no name, so no crash leaves it behind, and no other process reads it.</summary>
internal static class ScratchFile
{
    /// <exception cref="IOException">It cannot be created.</exception>
    public static FileStream Create(ServerOptions options)
    {
        string path = Path.Combine(options.Memory ? Path.GetTempPath() : options.DataDirectory, $"veche-source-{Guid.NewGuid():N}{DataFiles.ScratchSuffix}");

        // Unbuffered, so that a full disk fails a write and not the disposal.
        var settings = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.Delete, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            settings.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        var file = new FileStream(path, settings);
        DataFiles.DeleteScratch(RealFileSystem.Instance, path);
        return file;
    }
}
