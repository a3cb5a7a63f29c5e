using Veche.Log;

// With RealDisk, this is where the deterministic core ends and the file system begins.
#pragma warning disable RS0030

namespace Veche.Replica.Storage;

/// <summary>The machine's file system.</summary>
internal sealed class RealFileSystem : IFileSystem
{
    public static IFileSystem Instance { get; } = new RealFileSystem();

    public bool FileExists(string path) => File.Exists(path);

    public bool DirectoryExists(string path) => Directory.Exists(path);

    public IReadOnlyList<string> List(string directory, string prefix) => [.. Directory.GetFileSystemEntries(directory, prefix + "*").Order(StringComparer.Ordinal)];

    public long FreeBytes(string directory) => Volume.FreeBytes(directory);

    public long UsedBytes(string directory) => new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);

    public byte[]? Read(string path)
    {
        if (!File.Exists(path))
        {
            return null;
        }

        // Another thread may just be renaming it. Windows then admits only a reader that shares deletion.
        using var file = new FileStream(path, new FileStreamOptions { Share = FileShare.Read | FileShare.Delete });
        using var content = new MemoryStream();
        file.CopyTo(content);
        return content.ToArray();
    }

    public void Write(string path, byte[] content) => AtomicFile.Write(path, content);

    public void Write(string path, Action<Stream> write)
    {
        using var file = new AtomicFile(path, path + ".part", ownerOnly: true);
        write(file.Stream);
        file.Commit();
    }

    public void CopyFile(string from, string to) => File.Copy(from, to);

    public void CreateDirectory(string path) => DurablePath.CreateDirectory(path);

    public void Move(string from, string to) => DurablePath.Move(from, to);

    public void Delete(string path, bool recursive)
    {
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive);
        }
        else if (File.Exists(path))
        {
            File.Delete(path);
        }
    }

    public void SyncDirectory(string path) => DiskSync.SyncDirectory(path);

    public T UseDisk<T>(string directory, Func<IDisk, T> use)
    {
        using var disk = new RealDisk(directory);
        return use(disk);
    }

    public IDisk ReadDisk(string directory) => new UnchangedDisk(directory);
}
