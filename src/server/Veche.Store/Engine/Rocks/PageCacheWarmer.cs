using System.Buffers;
using Microsoft.Win32.SafeHandles;
using Veche.Store.Mvcc;

// It reads files of the engine, and uses nothing of what it reads.
#pragma warning disable RS0030

namespace Veche.Store.Engine.Rocks;

/// <summary>
/// RocksDB's table writer evicts what it has written from the page cache, and the C API cannot turn that off. Each later look-up would wait for the disk, on
/// the thread that applies. So a flush reads its new files back in one go: always those with current records, which updates and merges read, and history
/// while values are read from it.
/// </summary>
internal sealed class PageCacheWarmer
{
    private const int BufferBytes = 64 << 10;

    private bool _isHistoryRead;

    /// <summary>Notes a look-up. From any thread.</summary>
    public void NoteRead(ReadOnlySpan<byte> key)
    {
        if (key is [KeyLayout.History, ..] && !Volatile.Read(ref _isHistoryRead))
        {
            Volatile.Write(ref _isHistoryRead, true);
        }
    }

    /// <summary>Whether history was read since the last call.</summary>
    public bool TakeIsHistoryRead() => Interlocked.Exchange(ref _isHistoryRead, false);

    /// <exception cref="IOException">The file cannot be read.</exception>
    public static void Warm(string path)
    {
        using SafeFileHandle file = File.OpenHandle(path, options: FileOptions.SequentialScan);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        for (long at = 0, length = RandomAccess.GetLength(file); at < length; at += BufferBytes)
        {
            RandomAccess.Read(file, buffer.AsSpan(0, BufferBytes), at);
        }

        ArrayPool<byte>.Shared.Return(buffer);
    }
}
