using System.Buffers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Wire;

namespace Veche.Hosting.Peers;

/// <summary>
/// A message that its receiver may do without. Like a <see cref="Greeting"/> it is the reply to a call that is never made, where the oldest supported build
/// expects it: number -2 for a <see cref="DurableNotice"/>, -4 for a <see cref="ProgressPoll"/>, and -3 for the rest.
/// </summary>
internal static class NoticeFrame
{
    public static ReadOnlySpan<byte> ReplyHeader => [0xFE, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0];

    private static ReadOnlySpan<byte> Level7Header => [0xFD, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0];

    private static ReadOnlySpan<byte> ProgressHeader => [0xFC, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0];

    public static bool Is(ReadOnlySpan<byte> reply) => reply.StartsWith(ReplyHeader) || reply.StartsWith(Level7Header) || reply.StartsWith(ProgressHeader);

    public static void Write(SendBuffer buffer, PeerMessage message)
    {
        int start = buffer.BeginFrame(FrameKind.CallReply);
        buffer.Write(message.Body is DurableNotice ? ReplyHeader : message.Body is ProgressRequest or ProgressReply ? ProgressHeader : Level7Header);
        PeerCodec.Encode(message, buffer);
        buffer.EndFrame(start);
    }
}
