using Microsoft.Win32.SafeHandles;
using Veche.Log;

// With RealDisk, this is where the deterministic core ends and the file system begins.
#pragma warning disable RS0030

namespace Veche.Replica.Storage;

/// <summary>A directory whose log is opened only to be read. Opening a log repairs its torn tail; here such changes are dropped.</summary>
internal sealed class UnchangedDisk(string directory) : IDisk
{
    public long FreeBytes => 0;

    public IReadOnlyList<string> List() => [.. new DirectoryInfo(directory).GetFiles().Select(static file => file.Name).Order(StringComparer.Ordinal)];

    public bool Exists(string name) => File.Exists(Path.Combine(directory, name));

    public IDiskFile Open(string name) => new UnchangedFile(File.OpenHandle(Path.Combine(directory, name), share: FileShare.ReadWrite));

    public void Rename(string from, string to) => throw OnlyRead();

    public void Delete(string name)
    {
        // A segment that a crash left without a header stays.
    }

    public void SyncDirectory()
    {
        // Nothing has changed.
    }

    private static IOException OnlyRead() => new("the log is open only to be read");

    private sealed class UnchangedFile(SafeFileHandle handle) : IDiskFile
    {
        public long Length => RandomAccess.GetLength(handle);

        public int Read(long offset, Span<byte> buffer)
        {
            int total = 0;
            while (total < buffer.Length && RandomAccess.Read(handle, buffer[total..], offset + total) is > 0 and int read)
            {
                total += read;
            }

            return total;
        }

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            // The torn tail stays. No entry is read from it.
        }

        public void Sync()
        {
            // Nothing has changed.
        }

        public void Preallocate(long length) => throw OnlyRead();

        public void Truncate(long length) => throw OnlyRead();

        public void Dispose() => handle.Dispose();
    }
}
