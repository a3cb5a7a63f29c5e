using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Server.Options;

namespace Veche.Server.Limits;

/// <summary>Disk blocks for the spools of all clients. They come from several files, so that one stalled client pins little of the volume. Thread-safe.</summary>
/// <param name="options">The member's settings.</param>
/// <param name="freeBytes">Measures the free space of the volume; null for the real one.</param>
internal sealed class ScratchSpace(ServerOptions options, Func<long>? freeBytes = null)
{
    public const int BlockBytes = 16 << 10;
    private const int BlocksPerFile = 1024;
    private const long BytesPerFile = BlocksPerFile * BlockBytes;

    private readonly List<Segment> _files = [];
    private int _openFiles;
    private int _takenBlocks;
    private volatile bool _hasFailed;

    /// <summary>
    /// Whether new responses can expect blocks: a few free ones would admit many, which would then stay in memory. False also after a failed write, until the
    /// next one succeeds.
    /// </summary>
    public bool HasRoom => !_hasFailed && (long)Volatile.Read(ref _takenBlocks) * BlockBytes < CapacityBytes / 16 * 15;

    /// <summary>What the files take of the volume. A file does not shrink until all its blocks are free.</summary>
    public long FileBytes => Volatile.Read(ref _openFiles) * BytesPerFile;

    /// <summary>What all spools may hold. An eighth of the volume's room is left for those who come before a closed connection has returned its blocks.</summary>
    public long MaxBytes => Math.Min(options.MaxScratchBytes, CapacityBytes / 8 * 7);

    private long CapacityBytes => FileBytes + (CountSpareFiles() * BytesPerFile);

    /// <summary>Null when the volume is nearly full, or no file can be created.</summary>
    public Block? TryTake()
    {
        try
        {
            lock (_files)
            {
                Segment? file = _files.Find(static file => file.Free.Count > 0);
                if (file is null)
                {
                    if (CountSpareFiles() <= 0)
                    {
                        return null;
                    }

                    _files.Add(file = new Segment(ScratchFile.Create(options), new(Enumerable.Range(0, BlocksPerFile).Reverse())));
                    Interlocked.Increment(ref _openFiles);
                }

                _takenBlocks++;
                return new Block(file, file.Free.Pop());
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _hasFailed = true;
            return null;
        }
    }

    public bool TryWrite(Block block, int offset, ReadOnlySpan<byte> data)
    {
        try
        {
            RandomAccess.Write(block.File.Handle, data, (block.Number * BlockBytes) + offset);
            _hasFailed = false;
        }
        catch (IOException)
        {
            _hasFailed = true;
            return false;
        }

        return true;
    }

    public void Return(Block block)
    {
        lock (_files)
        {
            _takenBlocks--;
            block.File.Free.Push(block.Number);
            if (block.File.Free.Count == BlocksPerFile && _files.Remove(block.File))
            {
                // Closing a file waits for the pages that the system is writing.
                _ = LongWork.RunAsync(() =>
                {
                    block.File.Stream.Dispose();
                    Interlocked.Decrement(ref _openFiles);
                });
            }
        }
    }

    /// <summary>How many more files the volume has room for; negative when its reserve is in use.</summary>
    private long CountSpareFiles()
    {
        try
        {
            return ((freeBytes?.Invoke() ?? Volume.FreeBytes(ScratchFile.DirectoryOf(options))) - options.ScratchReserveBytes) / BytesPerFile;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            _hasFailed = true;
            return 0;
        }
    }

    internal sealed record Segment(FileStream Stream, Stack<int> Free)
    {
        public Microsoft.Win32.SafeHandles.SafeFileHandle Handle { get; } = Stream.SafeFileHandle;
    }

    internal readonly record struct Block(Segment File, int Number)
    {
        public int Read(Span<byte> into) => RandomAccess.Read(File.Handle, into, Number * BlockBytes);
    }
}
