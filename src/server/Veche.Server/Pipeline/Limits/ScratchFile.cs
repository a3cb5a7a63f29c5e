using Veche.Replica.Storage;
using Veche.Server.Options;

namespace Veche.Server.Limits;

/// <summary>A temporary file on the volume of the data. It has no name, so no crash leaves it behind, and no other process reads it.</summary>
internal static class ScratchFile
{
    public static string DirectoryOf(ServerOptions options) => options.Memory ? Path.GetTempPath() : options.DataDirectory;

    /// <exception cref="IOException">It cannot be created.</exception>
    public static FileStream Create(ServerOptions options)
    {
        string path = Path.Combine(DirectoryOf(options), $"veche-{Guid.NewGuid():N}{DataFiles.ScratchSuffix}");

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
