using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Peers;

namespace Veche.Hosting.Tests;

/// <summary>A member that only listens, on a port of this machine, and keeps what it is sent.</summary>
internal sealed class ListeningPeer : IPeerReceiver, IAsyncDisposable
{
    private readonly Channel<Frame> _frames = Channel.CreateUnbounded<Frame>();

    public ListeningPeer(MemberId id, Func<ReplicaHostOptions, ReplicaHostOptions>? configure = null)
    {
        ReplicaHostOptions options = HostParts.Defaults with { Id = id, Clock = HostCluster.StillClock };
        Listener = new PeerListener(configure?.Invoke(options) ?? options, new HostLog(Logged, id), this)
        {
            Admit = (member, incarnation) => Admit(member, incarnation),
            IsExpelled = () => IsExpelled,
            Disconnected = Disconnected.Enqueue,
            Introduce = _ => new Newcomer(HasHistory, Configuration.Empty).Write(),
            History = static () => [9],
            RefusedFork = (member, summary) => Forks.Enqueue((member, summary)),
        };
        Address = new DnsEndPoint("127.0.0.1", Listener.Bind()[0].Port);
        Listener.Start();
    }

    public PeerListener Listener { get; }

    public DnsEndPoint Address { get; }

    public RecordedLog Logged { get; } = new();

    public ReplicaMetrics Metrics { get; } = new();

    public ConcurrentQueue<ReplicaInput> Delivered { get; } = [];

    public ConcurrentQueue<MemberId> Disconnected { get; } = [];

    public ConcurrentQueue<(MemberId Member, string Summary)> Forks { get; } = [];

    public Func<MemberId, ulong, HandshakeStatus> Admit { get; set; } = static (_, _) => HandshakeStatus.Welcome;

    public Func<MemberId, bool, Stream, Task> ReceiveSnapshot { get; set; } = static (_, _, _) => Task.CompletedTask;

    /// <summary>Until it has ended, the peer reads no further.</summary>
    public Task Reading { get; set; } = Task.CompletedTask;

    public bool IsExpelled { get; set; }

    public bool HasHistory { get; set; }

    /// <summary>The next frame that is no greeting.</summary>
    public async Task<Frame> NextAsync() => await _frames.Reader.ReadAsync();

    public void ReceiveFrame(MemberId from, FrameKind kind, ReadOnlySpan<byte> body, List<ReplicaInput> batch, ref Lineage? lineage)
    {
        if (kind == FrameKind.CallReply && Greeting.TryRead(body) is { } greeting)
        {
            batch.Add(new ReplicaInput.Greeted(from, greeting.ElectionTimeoutMs));
            return;
        }

        // Any frame may be the first of its connection.
        batch.Add(new ReplicaInput.Greeted(from, 0));
        _frames.Writer.TryWrite(new Frame(from, kind, body.ToArray()));
    }

    public void Deliver(List<ReplicaInput> batch) => batch.ForEach(Delivered.Enqueue);

    public void ReceivedBytes(MemberId from, int count)
    {
        Reading.Wait();
        Metrics.Received(from, count);
    }

    public Task ReceiveSnapshotAsync(MemberId from, bool forWitness, Stream stream, CancellationToken cancellationToken) =>
        ReceiveSnapshot(from, forWitness, stream);

    public ValueTask DisposeAsync() => Listener.DisposeAsync();

    public sealed record Frame(MemberId From, FrameKind Kind, byte[] Body);
}
