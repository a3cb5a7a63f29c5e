using Veche.Log;

namespace Veche.Replica.Recovery;

/// <summary>A disk that discards all changes. Opening a log tidies it, and a member that is refused must leave its directory as it was.</summary>
internal sealed class DryRunDisk(IDisk disk) : IDisk
{
    public long FreeBytes => long.MaxValue;

    public IReadOnlyList<string> List() => disk.List();

    public bool Exists(string name) => disk.Exists(name);

    public IDiskFile Open(string name) => disk.Exists(name) ? new DryRunFile(disk.Open(name)) : new MemoryDisk().Open(name);

    public void Rename(string from, string to)
    {
    }

    public void Delete(string name)
    {
    }

    public void SyncDirectory()
    {
    }

    private sealed class DryRunFile(IDiskFile file) : IDiskFile
    {
        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
        }

        public void Preallocate(long length)
        {
        }

        public void Truncate(long length)
        {
        }

        public void Sync()
        {
        }

        public void Dispose() => file.Dispose();
    }
}
