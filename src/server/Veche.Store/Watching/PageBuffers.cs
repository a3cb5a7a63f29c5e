using System.Buffers;

namespace Veche.Store.Watching;

/// <summary>Pooled memory for the values of the events that a stream reads from the history. Only for the thread that pumps.</summary>
internal sealed class PageBuffers
{
    private const int MinBufferBytes = 4 << 10;
    private const int MaxBufferBytes = 128 << 10;

    private readonly List<byte[]> _rented = [];
    private Memory<byte> _free;

    /// <summary>Buffers grow with the page, so that a short one holds little more than it is charged for.</summary>
    public Memory<byte> Take(int bytes)
    {
        if (bytes > MaxBufferBytes)
        {
            return GC.AllocateUninitializedArray<byte>(bytes);
        }

        if (bytes > _free.Length)
        {
            _rented.Add(ArrayPool<byte>.Shared.Rent(Math.Clamp(MinBufferBytes * (1 + (2 * _rented.Count)), bytes, MaxBufferBytes)));
            _free = _rented[^1];
        }

        Memory<byte> taken = _free[..bytes];
        _free = _free[bytes..];
        return taken;
    }

    /// <summary>Invalidates the values of all responses that have been pumped.</summary>
    public void Release()
    {
        _rented.ForEach(static buffer => ArrayPool<byte>.Shared.Return(buffer));
        _rented.Clear();
        _free = default;
    }
}
