using Veche.Log;
using Veche.Replica.Recovery;
using Veche.Replica.Storage;

namespace Veche.Simulation.Disks;

/// <summary>Paths on a <see cref="VirtualDisk"/>. A call takes the same steps as on a real file system, and a crash may come between any two.</summary>
internal sealed class VirtualFileSystem(VirtualDisk disk) : IFileSystem
{
    /// <summary>Null when there is no such directory.</summary>
    public VirtualDirectory? Find(string path) => path.Length == 0 ? disk : Find(ParentOf(path))?.Child(NameOf(path));

    public VirtualDirectory At(string path) => Find(path) ?? throw new DirectoryNotFoundException($"There is no directory {NameOf(path)}.");

    public bool FileExists(string path) => Find(ParentOf(path))?.Exists(NameOf(path)) == true;

    public bool DirectoryExists(string path) => Find(path) is not null;

    public IReadOnlyList<string> List(string directory, string prefix) =>
        [.. At(directory).Names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => Path.Combine(directory, name))];

    public long FreeBytes(string directory) => disk.FreeBytes;

    public long UsedBytes(string directory) => At(directory).AllFiles.Sum(static file => file.Length);

    public byte[]? Read(string path) => FileExists(path) ? ContentOf(path).ToArray() : null;

    public void Write(string path, byte[] content) => Write(path, path + ".tmp", content);

    public void Write(string path, Action<Stream> write)
    {
        using var content = new MemoryStream();
        write(content);
        Write(path, path + ".part", content.ToArray());
    }

    public void CopyFile(string from, string to)
    {
        using IDiskFile file = At(ParentOf(to)).Open(NameOf(to));
        file.Write(0, Read(from));
        ContentOf(to).Attachment = ContentOf(from).Attachment;
    }

    public void CreateDirectory(string path)
    {
        if (!DirectoryExists(path) && ParentOf(path).Length > 0)
        {
            CreateDirectory(ParentOf(path));
        }

        At(ParentOf(path)).Create(NameOf(path));
        SyncDirectory(ParentOf(path));
    }

    public void Move(string from, string to)
    {
        At(ParentOf(from)).Move(NameOf(from), At(ParentOf(to)), NameOf(to));
        SyncDirectory(ParentOf(to));
    }

    public void Delete(string path, bool recursive)
    {
        if (DirectoryExists(path))
        {
            foreach (string inner in List(path, string.Empty))
            {
                Delete(recursive ? inner : throw new IOException($"{NameOf(path)} is not empty."), recursive);
            }
        }

        if (DirectoryExists(path) || FileExists(path))
        {
            At(ParentOf(path)).Delete(NameOf(path));
        }
    }

    public void SyncDirectory(string path) => At(path).SyncDirectory();

    public T UseDisk<T>(string directory, Func<IDisk, T> use)
    {
        CreateDirectory(directory);
        return use(At(directory));
    }

    public IDisk ReadDisk(string directory) => new DryRunDisk(At(directory));

    private static string ParentOf(string path) => Path.GetDirectoryName(path)!;

    private static string NameOf(string path) => Path.GetFileName(path);

    private FileContent ContentOf(string path) => At(ParentOf(path)).ContentOf(NameOf(path));

    private void Write(string path, string temporary, byte[] content)
    {
        using IDiskFile file = At(ParentOf(path)).Open(NameOf(temporary));
        file.Truncate(0);
        file.Write(0, content);
        file.Sync();
        Move(temporary, path);
    }
}
