using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Server.Options;

namespace Veche.Server.Limits;

/// <summary>Disk blocks for the spools of all clients. They come from several files, so that one stalled client pins little of the volume. Thread-safe.</summary>
internal sealed class ScratchSpace(ServerOptions options)
{
    public const int BlockBytes = 16 << 10;
    private const int BlocksPerFile = 1024;

    private readonly List<Segment> _files = [];
    private volatile bool _hasFailed;

    /// <summary>False also after a failed write, until the next one succeeds.</summary>
    public bool HasRoom => !_hasFailed && VolumeHasRoom;

    private bool VolumeHasRoom => Volume.FreeBytes(ScratchFile.DirectoryOf(options)) > options.ScratchReserveBytes;

    /// <summary>Null when the volume is nearly full, or no file can be created.</summary>
    public Block? TryTake()
    {
        try
        {
            if (!VolumeHasRoom)
            {
                return null;
            }

            lock (_files)
            {
                Segment? file = _files.Find(static file => file.Free.Count > 0);
                if (file is null)
                {
                    _files.Add(file = new Segment(ScratchFile.Create(options), new(Enumerable.Range(0, BlocksPerFile).Reverse())));
                }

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
            block.File.Free.Push(block.Number);
            if (block.File.Free.Count == BlocksPerFile && _files.Remove(block.File))
            {
                // Closing a file waits for the pages that the system is writing.
                _ = LongWork.RunAsync(block.File.Stream.Dispose);
            }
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
