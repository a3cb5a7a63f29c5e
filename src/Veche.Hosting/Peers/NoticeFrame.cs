using System.Buffers;
using Veche.Replica;
using Veche.Replica.Wire;

namespace Veche.Hosting.Peers;

/// <summary>
/// A message that its receiver may do without. Like a <see cref="Greeting"/> it is the reply to a call that is never made, number -2, so earlier releases
/// ignore it.
/// </summary>
internal static class NoticeFrame
{
    public static ReadOnlySpan<byte> ReplyHeader => [0xFE, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0];

    public static void Write(SendBuffer buffer, PeerMessage message)
    {
        int start = buffer.BeginFrame(FrameKind.CallReply);
        buffer.Write(ReplyHeader);
        PeerCodec.Encode(message, buffer);
        buffer.EndFrame(start);
    }
}
