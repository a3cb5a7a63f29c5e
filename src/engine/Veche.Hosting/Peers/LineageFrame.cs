using System.Buffers;
using Veche.Replica.Forks;

namespace Veche.Hosting.Peers;

/// <summary>
/// The sender's lineage, for the messages that follow on a connection. Like a <see cref="Greeting"/> it is the reply to a call that is never made, number -1,
/// so earlier releases ignore it.
/// </summary>
internal static class LineageFrame
{
    private static ReadOnlySpan<byte> ReplyHeader => [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0];

    /// <summary>Reads the body of a <see cref="FrameKind.CallReply"/>; null when it is a real reply.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static Lineage? TryRead(ReadOnlySpan<byte> body) =>
        body.StartsWith(ReplyHeader) ? Lineage.TryRead(body[ReplyHeader.Length..]) ?? throw new InvalidDataException("a lineage is malformed") : null;

    public static void Write(SendBuffer buffer, Lineage lineage)
    {
        int start = buffer.BeginFrame(FrameKind.CallReply);
        buffer.Write(ReplyHeader);
        buffer.Write(lineage.Write());
        buffer.EndFrame(start);
    }
}
