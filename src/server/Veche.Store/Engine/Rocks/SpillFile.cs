using System.IO.Hashing;
using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using Veche.Log;

// It writes files of the engine.
#pragma warning disable RS0030

namespace Veche.Store.Engine.Rocks;

/// <summary>
/// Sorted writes for which there is no memory, such as the deletion of millions of keys. The file is mapped, so the system can take its pages back.
/// It does not outlive the process: after a crash the log has the command.
/// </summary>
internal sealed unsafe class SpillFile : IDisposable
{
    private const int BufferBytes = 64 << 10;

    private readonly MemoryMappedViewAccessor _view;
    private readonly byte* _start;
    private readonly int _bytes;
    private readonly int _count;
    private readonly ulong _hash;

    private SpillFile(FileStream file, int bytes, int count, ulong hash)
    {
        // The view keeps the file.
        using var map = MemoryMappedFile.CreateFromFile(file, mapName: null, capacity: 0, MemoryMappedFileAccess.Read, HandleInheritability.None, leaveOpen: true);
        _view = map.CreateViewAccessor(0, 0, MemoryMappedFileAccess.Read);
        _start = (byte*)_view.SafeMemoryMappedViewHandle.DangerousGetHandle();
        _bytes = bytes;
        _count = count;
        _hash = hash;
    }

    public ReadOnlySpan<byte> Bytes => new(_start, _bytes);

    public ReadOnlySpan<Write> Writes => new(_start + _bytes, _count);

    /// <summary>Merges runs, the oldest first, into a file. Null when the volume has less than so many bytes free, or the file cannot be written.</summary>
    public static SpillFile? TryWrite(string directory, long number, SortedWrites[] runs, long minFreeBytes)
    {
        try
        {
            return Volume.FreeBytes(directory) < minFreeBytes ? null : WriteFile(Path.Combine(directory, $"spilled-{number}"), runs);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The writes stay in memory, or the batch waits. A flush reports what is wrong with the disk.
            return null;
        }
    }

    /// <summary>A key or a value. The system may fetch its page again at any time, so each read is checked.</summary>
    /// <exception cref="IOException">The disk does not return what was written.</exception>
    public ReadOnlySpan<byte> Read(int start, int length)
    {
        int bytes = Math.Max(0, length);
        bool isIntact = start >= 0 && (long)start + bytes + sizeof(uint) <= _bytes
            && MemoryMarshal.Read<uint>(Bytes[(start + bytes)..]) == ChecksumOf(Bytes.Slice(start, bytes), start, length);
        return isIntact ? Bytes.Slice(start, bytes) : throw Damaged();
    }

    /// <exception cref="IOException">The disk does not return what was written.</exception>
    public void Verify()
    {
        if (XxHash3.HashToUInt64(new ReadOnlySpan<byte>(_start, _bytes + (_count * sizeof(Write)))) != _hash)
        {
            throw Damaged();
        }
    }

    public void Dispose() => _view.Dispose();

    private static uint ChecksumOf(ReadOnlySpan<byte> data, int start, int length) => (uint)XxHash3.HashToUInt64(data, ((long)start << 32) | (uint)length);

    private static IOException Damaged() => new("the store failed: a temporary file has a wrong checksum. Check the disk, and start the member again.");

    private static SpillFile WriteFile(string path, SortedWrites[] runs)
    {
        using var file = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.Delete, BufferBytes, FileOptions.DeleteOnClose);
        if (!OperatingSystem.IsWindows())
        {
            // Only Windows deletes on close when the process is killed.
            File.Delete(path);
        }

        var hash = new XxHash3();
        int bytes = 0;
        void Append(ReadOnlySpan<byte> data)
        {
            file.Write(data);
            hash.Append(data);
            bytes += data.Length;
        }

        int AppendChecked(ReadOnlySpan<byte> data, int length)
        {
            int start = bytes;
            Append(data);
            Append(MemoryMarshal.AsBytes([ChecksumOf(data, start, length)]));
            return start;
        }

        var writes = new List<Write>(runs.Sum(static run => run.Count));
        var cursor = new WritesCursor(runs);
        for (cursor.Seek([]); cursor.IsValid; cursor.Next())
        {
            int valueLength = cursor.IsDeleted ? Write.Deleted : cursor.Value.Length;
            writes.Add(new Write(AppendChecked(cursor.Key, cursor.Key.Length), cursor.Key.Length, AppendChecked(cursor.Value, valueLength), valueLength));
        }

        Append(new byte[sizeof(int) - (bytes % sizeof(int))]);
        int aligned = bytes;
        Append(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(writes)));

        // The system cannot take dirty pages back, and would report a failed write to no one.
        DiskSync.SyncFile(file);
        return new SpillFile(file, aligned, writes.Count, hash.GetCurrentHashAsUInt64());
    }
}
