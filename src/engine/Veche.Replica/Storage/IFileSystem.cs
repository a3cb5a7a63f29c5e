using Veche.Log;

namespace Veche.Replica.Storage;

/// <summary>
/// Directories, renames and syncs: the machine's, or the simulator's. A failure is an <see cref="IOException"/> or an <see cref="UnauthorizedAccessException"/>.
/// </summary>
internal interface IFileSystem
{
    bool FileExists(string path);

    bool DirectoryExists(string path);

    bool Exists(string path) => FileExists(path) || DirectoryExists(path);

    /// <summary>The paths of a directory's files and directories whose names have a prefix, in ordinal order.</summary>
    IReadOnlyList<string> List(string directory, string prefix = "");

    string[] Directories(string directory, string prefix) => [.. List(directory, prefix).Where(DirectoryExists)];

    long FreeBytes(string directory);

    /// <summary>Of all files below it.</summary>
    long UsedBytes(string directory);

    /// <summary>For a small file. Null when it is missing.</summary>
    byte[]? Read(string path);

    /// <summary>Without the byte order mark that an operator's editor may have written.</summary>
    string? ReadText(string path)
    {
        using StreamReader? reader = Read(path) is { } bytes ? new StreamReader(new MemoryStream(bytes)) : null;
        return reader?.ReadToEnd();
    }

    /// <summary>As <see cref="AtomicFile.Write"/>.</summary>
    void Write(string path, byte[] content);

    /// <summary>The same for a large file, which only its owner may read. Its temporary name ends in <c>.part</c>.</summary>
    void Write(string path, Action<Stream> write);

    /// <summary>Without a sync.</summary>
    void CopyFile(string from, string to);

    /// <summary>As <see cref="DurablePath.CreateDirectory(string)"/>.</summary>
    void CreateDirectory(string path);

    /// <summary>As <c>DurablePath.Move</c>. Only <see cref="DataFiles"/> may call it.</summary>
    void Move(string from, string to);

    /// <summary>Deletes a file or a directory, if it exists. Until its parent is synced, any part may return. Only <see cref="DataFiles"/> may call it.</summary>
    void Delete(string path, bool recursive);

    void SyncDirectory(string path);

    /// <summary>Creates a log's directory if it is missing, and holds its lock meanwhile.</summary>
    /// <exception cref="DirectoryInUseException">A member runs on it.</exception>
    T UseDisk<T>(string directory, Func<IDisk, T> use);

    void UseDisk(string directory, Action<IDisk> use) => UseDisk(directory, disk =>
    {
        use(disk);
        return true;
    });

    /// <summary>A log's directory without its lock, also on a read-only volume. Changes are dropped.</summary>
    IDisk ReadDisk(string directory);
}
