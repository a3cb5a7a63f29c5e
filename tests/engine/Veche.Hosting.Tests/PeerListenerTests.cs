using System.Net;
using System.Net.Sockets;
using System.Text;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Peers;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>The test connects to a listener of member 1. Each caller's incarnation is 70 more than its id.</summary>
public sealed class PeerListenerTests : IAsyncDisposable
{
    private static readonly byte[] EmptyFrame = [0, 0, 0, 0, (byte)FrameKind.Message];

    private readonly ListeningPeer _peer;
    private readonly List<TcpClient> _clients = [];
    private MemberId? _unheard;

    public PeerListenerTests() => _peer = new ListeningPeer(One, options => options with { Hears = member => member != _unheard });

    public ValueTask DisposeAsync()
    {
        _clients.ForEach(static client => client.Dispose());
        return _peer.DisposeAsync();
    }

    [Theory]
    [InlineData(300, 12, 7)]
    [InlineData(200, 3000, 100_000)]
    [InlineData(20, 300_000, 500_000)]
    [InlineData(2, 12_000_000, 9_000_000)]
    public async Task Frames_of_any_size_arrive_intact_and_in_order_however_they_are_cut(int count, int maxFrameBytes, int maxPieceBytes)
    {
        var random = new Random(2);
        byte[] noise = new byte[maxFrameBytes];
        random.NextBytes(noise.AsSpan(0, Math.Min(noise.Length, 300_000)));
        int[] lengths = [.. Enumerable.Range(0, count).SelectMany(_ => new[] { random.Next(3), random.Next(maxFrameBytes / 2) }), 0];
        var sent = new SendBuffer();
        foreach (int length in lengths)
        {
            int start = sent.BeginFrame(length % 2 == 0 ? FrameKind.Message : FrameKind.Call);
            noise.AsMemory(length % 5, length).CopyTo(sent.GetMemory(length));
            sent.Advance(length);
            sent.EndFrame(start);
        }

        NetworkStream stream = await ConnectAsync(Two);
        for (ReadOnlyMemory<byte> rest = sent.Written; !rest.IsEmpty;)
        {
            int piece = Math.Min(rest.Length, random.Next(1, maxPieceBytes));
            await stream.WriteAsync(rest[..piece]);
            rest = rest[piece..];
        }

        await HangUpAsync(stream);
        Assert.Equal(lengths.Select(static _ => new ReplicaInput.Greeted(Two, 0)), _peer.Delivered);
        Assert.Equal(sent.Length, _peer.Metrics.OfPeer(Two).ReceivedBytes);
        foreach (int length in lengths)
        {
            ListeningPeer.Frame frame = await _peer.NextAsync();
            Assert.Equal((Two, length % 2 == 0 ? FrameKind.Message : FrameKind.Call), (frame.From, frame.Kind));
            Assert.True(noise.AsSpan(length % 5, length).SequenceEqual(frame.Body));
        }
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(Frames.MaxBodyBytes, false)]
    [InlineData(Frames.MaxBodyBytes + 1, true)]
    public async Task A_frame_of_an_impossible_length_is_refused(int length, bool isRefused)
    {
        NetworkStream stream = await ConnectAsync(Two);
        await stream.WriteAsync((byte[])[.. BitConverter.GetBytes(length), 1]);
        await (isRefused ? EndedAsync(stream) : HangUpAsync(stream));
        Assert.Equal(isRefused, _peer.Logged.Warnings.Any(line => line.Contains($"claims {length} bytes", StringComparison.Ordinal)));
        Assert.Empty(_peer.Delivered);
    }

    [Fact]
    public async Task A_member_is_connected_from_its_first_delivery_until_its_connection_ends()
    {
        NetworkStream stream = await ConnectAsync(Two);
        await UntilAsync(async () => await PresenceAsync(Two) == 0);
        Assert.False(_peer.Listener.IsConnectedFrom(Two));
        var greeting = new SendBuffer();
        new Greeting([]) { ElectionTimeoutMs = 60 }.Write(greeting);
        await stream.WriteAsync(greeting.Written);
        await UntilAsync(() => _peer.Listener.IsConnectedFrom(Two));
        Assert.Equal((false, false), (_peer.Listener.IsConnectedFrom(Three), _peer.Listener.HasUnread()));
        await HangUpAsync(stream);
        await UntilAsync(() => !_peer.Disconnected.IsEmpty);
        Assert.Equal((Two, false), (_peer.Disconnected.Single(), _peer.Listener.IsConnectedFrom(Two)));
        Assert.Equal(new ReplicaInput.Greeted(Two, 60), _peer.Delivered.Single());
    }

    [Fact]
    public async Task Presence_is_the_bytes_that_have_come_on_a_members_open_connections()
    {
        NetworkStream[] streams = [await TalkAsync(Three), await TalkAsync(Two), await TalkAsync(Two)];
        await SendAsync(streams[1]);
        Assert.Equal((15, 5, -1), (await PresenceAsync(Two), await PresenceAsync(Three), await PresenceAsync(Four)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_that_is_no_longer_welcome_loses_all_its_connections_and_the_others_none(bool isJudgedAgain)
    {
        NetworkStream[] streams = [await TalkAsync(Three), await TalkAsync(Two), await TalkAsync(Two)];
        _peer.Admit = static (member, incarnation) => (member, incarnation) == (Three, 73) ? HandshakeStatus.Welcome : HandshakeStatus.LostItsDisk;
        Action expel = isJudgedAgain ? _peer.Listener.Readmit : () => _peer.Listener.Disconnect(Two);
        expel();
        await Task.WhenAll(streams[1..].Select(EndedAsync));
        await SendAsync(streams[0]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_that_is_removed_during_its_handshake_is_not_listened_to(bool isCutOff)
    {
        _peer.Admit = (_, _) =>
        {
            _peer.Admit = (member, incarnation) => !isCutOff && (member, incarnation) == (Two, 72) ? HandshakeStatus.Removed : HandshakeStatus.Welcome;
            _unheard = isCutOff ? Two : null;
            return HandshakeStatus.Welcome;
        };
        await EndedAsync(await ConnectAsync(Two, expected: isCutOff ? null : HandshakeStatus.Welcome));
    }

    [Fact]
    public async Task A_member_that_is_cut_off_is_not_heard_on_a_connection_that_is_still_open()
    {
        NetworkStream stream = await TalkAsync(Two);
        _unheard = Two;
        await stream.WriteAsync(EmptyFrame);
        await HangUpAsync(stream);
        Assert.Equal([new ReplicaInput.Greeted(Two, 0)], _peer.Delivered);
    }

    [Theory]
    [InlineData(HandshakeStatus.Removed, "mine")]
    [InlineData(HandshakeStatus.LostItsDisk, "mine")]
    [InlineData(HandshakeStatus.Removed, "")]
    internal async Task A_member_whose_id_is_refused_gets_this_history_and_may_tell_its_own(HandshakeStatus verdict, string summary)
    {
        _peer.Admit = (_, _) => verdict;
        NetworkStream stream = await ConnectAsync(Two, expected: verdict);
        Assert.Equal([9], (await ClusterQuery.ReadAsync(stream, _peer.Address, default)).ToArray());
        await stream.WriteAsync(Encoding.UTF8.GetBytes(summary));
        await HangUpAsync(stream);
        Assert.Equal(summary.Length > 0 ? [(Two, summary)] : [], _peer.Forks);
        Assert.Matches($"from 127.0.0.1:.*{verdict}$", Assert.Single(_peer.Logged.Warnings));
    }

    [Fact]
    public async Task An_expelled_member_denies_its_id_to_probes_alone_and_tells_them_nothing_more()
    {
        _peer.IsExpelled = true;
        await EndedAsync(await ConnectAsync(Two, ConnectionPurpose.Newcomer, HandshakeStatus.WrongMember));
        await EndedAsync(await ConnectAsync(One, ConnectionPurpose.Presence, HandshakeStatus.Malformed));
        await TalkAsync(Two);
    }

    [Fact]
    public async Task A_listener_that_stops_closes_every_connection()
    {
        var peer = new ListeningPeer(One);
        NetworkStream[] streams = [await ConnectAsync(Two, port: peer.Address.Port), await ConnectAsync(Three, port: peer.Address.Port)];
        await peer.DisposeAsync();
        await Task.WhenAll(streams.Select(EndedAsync));
    }

    [Fact]
    public async Task A_process_that_is_no_member_yet_answers_autopilot_at_each_address_and_hears_no_member()
    {
        ReplicaHostOptions options = Defaults with { Listen = [.. Defaults.Listen, .. Defaults.Listen], Clock = HostCluster.StillClock };
        await using var listener = new PeerListener(options, new HostLog(null, One), receiver: null) { WaitingReport = static () => [5] };
        IReadOnlyList<IPEndPoint> bound = listener.Bind();
        listener.Start();
        Assert.Equal(2, bound.Count);
        foreach (int port in bound.Select(static endpoint => endpoint.Port))
        {
            Assert.Equal([5], (await ClusterQuery.AskAsync(new("127.0.0.1", port), ConnectionPurpose.Autopilot, null, options.Clock, default)).ToArray());
            await EndedAsync(await ConnectAsync(Two, expected: null, port: port));
        }

        await using var second = new PeerListener(options with { Listen = bound }, new HostLog(null, One), receiver: null);
        Assert.Throws<HostStartException>(second.Bind);
    }

    /// <summary>The listener sends nothing more, and closes or resets the connection.</summary>
    private static async Task EndedAsync(NetworkStream stream) =>
        await Assert.ThrowsAnyAsync<IOException>(async () => await stream.ReadExactlyAsync(new byte[1]));

    private static Task HangUpAsync(NetworkStream stream)
    {
        stream.Socket.Shutdown(SocketShutdown.Send);
        return EndedAsync(stream);
    }

    private async Task<NetworkStream> TalkAsync(MemberId from) => await SendAsync(await ConnectAsync(from));

    private async Task<NetworkStream> SendAsync(NetworkStream stream)
    {
        await stream.WriteAsync(EmptyFrame);
        await _peer.NextAsync();
        return stream;
    }

    private async Task<long> PresenceAsync(MemberId member)
    {
        byte[] answer = new byte[8];
        await using NetworkStream stream = await ConnectAsync(member, ConnectionPurpose.Presence);
        await stream.ReadExactlyAsync(answer);
        return BitConverter.ToInt64(answer);
    }

    private async Task<NetworkStream> ConnectAsync(
        MemberId from, ConnectionPurpose purpose = ConnectionPurpose.Messages, HandshakeStatus? expected = HandshakeStatus.Welcome, int? port = null)
    {
        _clients.Add(new TcpClient { NoDelay = true });
        await _clients[^1].ConnectAsync(IPAddress.Loopback, port ?? _peer.Address.Port);
        NetworkStream stream = _clients[^1].GetStream();
        byte[] bytes = new byte[Handshake.Length];
        new Handshake(Handshake.CurrentVersion, purpose, 42, from, One, 70 + from.Value).Write(bytes);
        await stream.WriteAsync(bytes);
        if (expected is not null)
        {
            await stream.ReadExactlyAsync(bytes.AsMemory(0, 1));
            Assert.Equal(expected, (HandshakeStatus)bytes[0]);
        }

        return stream;
    }
}
