using System.Buffers;
using System.Buffers.Binary;

namespace Veche.Hosting.Peers;

/// <summary>A growable buffer of frames to send. Keeps its memory between uses, and gives a large one back once the bursts that needed it have ended.</summary>
internal sealed class SendBuffer : IBufferWriter<byte>
{
    private const int KeepBytes = 1 << 20;

    /// <summary>More than this is given back at once: the peer was stuck.</summary>
    private const int MaxBurstBytes = 8 << 20;

    /// <summary>After so many small sends in a row the bursts have ended. Heartbeats alone are that many within seconds.</summary>
    private const int SmallSendsToShrink = 64;

    private byte[] _bytes = new byte[4096];
    private int _smallSends;

    public int Length { get; private set; }

    public int Capacity => _bytes.Length;

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    public void Advance(int count) => Length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Ensure(Math.Max(sizeHint, 1));
        return _bytes.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Ensure(Math.Max(sizeHint, 1));
        return _bytes.AsSpan(Length);
    }

    /// <summary>Begins a frame; returns where it starts.</summary>
    public int BeginFrame(FrameKind kind)
    {
        int start = Length;
        Span<byte> header = GetSpan(Frames.HeaderLength);
        header[4] = (byte)kind;
        Advance(Frames.HeaderLength);
        return start;
    }

    /// <summary>Ends a frame by writing its length.</summary>
    public void EndFrame(int start) =>
        BinaryPrimitives.WriteInt32LittleEndian(_bytes.AsSpan(start), Length - start - Frames.HeaderLength);

    public void Clear()
    {
        _smallSends = Length > KeepBytes / 4 ? 0 : Math.Min(_smallSends + 1, SmallSendsToShrink);
        Length = 0;
        if (_bytes.Length > MaxBurstBytes || (_bytes.Length > KeepBytes && _smallSends == SmallSendsToShrink))
        {
            _bytes = new byte[4096];
        }
    }

    private void Ensure(int more)
    {
        if (_bytes.Length - Length < more)
        {
            Array.Resize(ref _bytes, checked(Math.Max(_bytes.Length * 2, Length + more)));
        }
    }
}
