using Veche.Hosting.Threads;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Wire;

namespace Veche.Hosting.Peers;

/// <summary>Hands on what the listener's connections bring. Each connection calls it on its own thread.</summary>
internal sealed class PeerReceiver(MemberId self, ReplicaLoop loop, PeerLinks links, CallTable calls, SnapshotExchange snapshots, ReplicaMetrics metrics)
    : IPeerReceiver
{
    public void ReceiveFrame(MemberId from, FrameKind kind, ReadOnlySpan<byte> body, List<ReplicaInput> batch, ref Lineage? lineage)
    {
        switch (kind)
        {
            case FrameKind.Message:
                PeerMessage message = PeerCodec.Decode(from, self, body);
                if (message.Body is not VoteReply { PreVote: true } || !links.ForbidsFounding)
                {
                    batch.Add(new ReplicaInput.Received(message with { Lineage = lineage }));
                }

                break;
            case FrameKind.Call:
                calls.OnCall(from, body);
                break;
            case FrameKind.CallReply when Greeting.TryRead(body) is { } greeting:
                links.Greeted(from, greeting.IsTooOld ? throw Greeting.RefusalOf(from) : greeting);
                batch.Add(new ReplicaInput.Greeted(from, greeting.ElectionTimeoutMs));
                break;
            case FrameKind.CallReply when LineageFrame.TryRead(body) is { } told:
                lineage = told;
                break;
            case FrameKind.CallReply when NoticeFrame.Is(body):
                batch.Add(new ReplicaInput.Received(PeerCodec.Decode(from, self, body[NoticeFrame.ReplyHeader.Length..])));
                break;
            case FrameKind.CallReply:
                calls.OnReply(from, body);
                break;
            default:
                throw new InvalidDataException($"a frame of unknown kind {(byte)kind}");
        }
    }

    public void Deliver(List<ReplicaInput> batch)
    {
        using RunNext.Offering offering = RunNext.Offer();
        loop.Post(batch);
    }

    public void ReceivedBytes(MemberId from, int count) => metrics.Received(from, count);

    public Task ReceiveSnapshotAsync(MemberId from, bool forWitness, Stream stream, CancellationToken cancellationToken) =>
        snapshots.ReceiveAsync(from, forWitness, stream, cancellationToken);
}
