using System.Buffers;
using Veche.Server.Limits;

namespace Veche.Server.Gateway;

/// <summary>Room for one answer, which others use before and after.</summary>
/// <param name="expectedBytes">A large text that has to grow is in memory three times.</param>
internal sealed class PooledText(int expectedBytes = 0) : IBufferWriter<byte>, IDisposable
{
    private const int LeastBytes = 4 << 10;
    private byte[] _room = ResponseBuffers.Rent(Math.Max(LeastBytes, expectedBytes));
    private int _length;

    public ReadOnlyMemory<byte> Written => _room.AsMemory(0, _length);

    public void Advance(int count) => _length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        int needed = _length + Math.Max(1, sizeHint);
        if (needed > _room.Length)
        {
            byte[] larger = ResponseBuffers.Rent(Math.Max(needed, (int)Math.Min(2L * _room.Length, Array.MaxLength)));
            Written.CopyTo(larger);
            ResponseBuffers.Return(_room);
            _room = larger;
        }

        return _room.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Dispose()
    {
        ResponseBuffers.Return(_room);
        _room = [];
        _length = 0;
    }
}
