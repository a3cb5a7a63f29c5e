using System.Buffers.Binary;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Peers;

namespace Veche.Hosting.Tests;

/// <summary>Questions between members, and answers to others than those that were asked.</summary>
public sealed class CallTests : IPeerReceiver, IPeerLog
{
    private const byte UnknownKind = 99;

    private static readonly MemberId Asking = new(1);
    private static readonly MemberId Asked = new(2);
    private static readonly MemberId Other = new(3);

    private readonly TaskCompletionSource<long> _call = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task An_answer_is_taken_only_from_whom_was_asked_and_to_what_this_process_has_asked()
    {
        CancellationToken cancelled = TestContext.Current.CancellationToken;
        Dictionary<MemberId, DnsEndPoint> members = new[] { Asking, Asked, Other }.ToDictionary(static member => member, static _ =>
            new DnsEndPoint("127.0.0.1", TestPorts.Free()));
        await using var asked = new PeerListener(Options(Asked, members), this, this);
        asked.Bind();
        asked.Start();
        await using ReplicaHost host = ReplicaHost.Start(Options(Asking, members), new Nothing());
        await UntilAsync(() => host.IsConnected(Asked));
        Task<ReadOnlyMemory<byte>> answer = host.CallAsync(Asked, "?"u8.ToArray(), cancelled).AsTask();
        long id = await _call.Task.WaitAsync(cancelled);

        // Another member's answer; behind it a frame that makes no sense, so that the connection ends when both have been read.
        using (PeerConnection other = await DialAsync(Other, members[Asking], cancelled))
        {
            await other.Stream.WriteAsync(Reply(id, "of another member"), cancelled);
            await other.Stream.WriteAsync(new byte[] { 0, 0, 0, 0, UnknownKind }, cancelled);
            await EndAsync(other.Stream, cancelled);
        }

        // The answers to the first calls of an earlier process, and then the one to this.
        using PeerConnection right = await DialAsync(Asked, members[Asking], cancelled);
        for (int old = 1; old <= 10; old++)
        {
            await right.Stream.WriteAsync(Reply(old, "to an earlier process"), cancelled);
        }

        await right.Stream.WriteAsync(Reply(id, "right"), cancelled);
        Assert.Equal("right", Encoding.UTF8.GetString((await answer).Span));
    }

    void IPeerReceiver.ReceiveFrame(MemberId from, FrameKind kind, ReadOnlySpan<byte> body, List<ReplicaInput> batch, ref Lineage? lineage)
    {
        if (kind == FrameKind.Call)
        {
            _call.TrySetResult(BinaryPrimitives.ReadInt64LittleEndian(body));
        }
    }

    void IPeerReceiver.Deliver(List<ReplicaInput> batch) => Assert.Empty(batch);

    void IPeerReceiver.ReceivedBytes(MemberId from, int count) => Assert.Equal(Asking, from);

    Task IPeerReceiver.ReceiveSnapshotAsync(MemberId from, bool forWitness, Stream stream, CancellationToken cancellationToken) =>
        throw new InvalidOperationException("Nobody sends one.");

    void IPeerLog.PeerConnected(MemberId peer) => Assert.NotEqual(MemberId.None, peer);

    void IPeerLog.PeerUnreachable(LogLevel level, MemberId peer, string reason) => Assert.Fail(reason);

    void IPeerLog.PeerRefused(string remote, string reason) => Assert.Fail(reason);

    private Task<PeerConnection> DialAsync(MemberId from, DnsEndPoint to, CancellationToken cancelled) =>
        new PeerDialer(from, 42, static () => 1, null, 2000, HostCluster.StillClock, this, static _ => { })
            .DialAsync(Asking, to, ConnectionPurpose.Messages, cancelled);

    private static byte[] Reply(long id, string text)
    {
        var buffer = new SendBuffer();
        int start = buffer.BeginFrame(FrameKind.CallReply);
        Span<byte> body = buffer.GetSpan(9);
        BinaryPrimitives.WriteInt64LittleEndian(body, id);
        body[8] = 0;
        buffer.Advance(9);
        byte[] answer = Encoding.UTF8.GetBytes(text);
        answer.CopyTo(buffer.GetSpan(answer.Length));
        buffer.Advance(answer.Length);
        buffer.EndFrame(start);
        return buffer.Written.ToArray();
    }

    private static async Task EndAsync(Stream stream, CancellationToken cancelled)
    {
        try
        {
            Assert.Equal(0, await stream.ReadAsync(new byte[1], cancelled));
        }
        catch (IOException exception)
        {
            // Closed with something unread, which the system tells as a reset.
            Assert.IsType<System.Net.Sockets.SocketException>(exception.InnerException);
        }
    }

    private static ReplicaHostOptions Options(MemberId id, Dictionary<MemberId, DnsEndPoint> members) => new()
    {
        Id = id,
        ClusterId = 42,
        InitialMembers = members,
        Listen = [new IPEndPoint(IPAddress.Loopback, members[id].Port)],
        Clock = HostCluster.StillClock,
    };

    private sealed class Nothing : InMemoryStateMachine
    {
        protected override object? Apply(ReadOnlySpan<byte> command) => null;

        protected override void Save(Stream destination)
        {
        }

        protected override void Load(Stream source)
        {
        }
    }
}
