using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Veche.Hosting.Threads;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>Accepts connections of other members, greets them, and hands on what they bring.</summary>
internal sealed class PeerListener : IAsyncDisposable
{
    /// <summary>Connections open at once; far more than members times purposes.</summary>
    private const int MaxConnections = 1024;

    private const int GoneAfterMs = 5000;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(100);

    private readonly ReplicaHostOptions _options;
    private readonly PeerTls? _tls;
    private readonly MemberClock _clock;
    private readonly IPeerLog _log;
    private readonly IPeerReceiver? _receiver;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Socket> _listening = [];
    private readonly List<Task> _accepting = [];
    private readonly Lock _lock = new();
    
    /// <summary>Open connections, and who is at the other end once it has said so.</summary>
    private readonly Dictionary<Socket, Caller> _open = [];

    /// <summary>Without a receiver it is of a process that is no member yet, and answers autopilot alone.</summary>
    public PeerListener(ReplicaHostOptions options, IPeerLog log, IPeerReceiver? receiver)
    {
        _options = options;
        _tls = options.Tls;
        _clock = options.Clock;
        _log = log;
        _receiver = receiver;
    }

    /// <summary>True once the id of this host names no member any more, so that a leader does not add it again.</summary>
    public Func<bool>? IsExpelled { get; init; }

    /// <summary>Judges a peer by its id and incarnation.</summary>
    public Func<MemberId, ulong, HandshakeStatus> Admit { get; init; } = static (_, _) => HandshakeStatus.Welcome;

    /// <summary>Told of each connection that was ended for that reason, and where it came from.</summary>
    public Action<string, OtherFoundersException>? OtherFounders { get; init; }

    /// <summary>Called when a member's connection has ended, after its last message was delivered.</summary>
    public Action<MemberId>? Disconnected { get; init; }

    /// <summary>What this member tells a leader that wants to add it.</summary>
    public Func<Handshake, ReadOnlyMemory<byte>>? Introduce { get; init; }

    /// <summary>What this member tells a peer whose id it refuses: see <see cref="PeerRefusal"/>.</summary>
    public Func<byte[]>? History { get; init; }

    /// <summary>Such a peer has answered with the summary of another history.</summary>
    public Action<MemberId, string>? RefusedFork { get; init; }

    /// <summary>What a process tells autopilot's peers before its own autopilot runs.</summary>
    public Func<byte[]>? WaitingReport { get; init; }

    /// <summary>Binds all addresses and files; returns what the addresses were bound to.</summary>
    /// <exception cref="HostStartException">One is in use or not of this machine.</exception>
    public IReadOnlyList<IPEndPoint> Bind()
    {
        try
        {
            foreach (EndPoint endpoint in _options.Listen.Concat<EndPoint>(_options.ListenFiles.Select(static path => new UnixDomainSocketEndPoint(path))))
            {
                Socket socket = HostSockets.Bind(endpoint, _options.ReusePort);
                _listening.Add(socket);
                socket.Listen(128);
            }
        }
        catch (SocketException exception)
        {
            throw new HostStartException(
                $"cannot listen for peers on {string.Join(", ", _options.Listen.Concat<object>(_options.ListenFiles))}: {exception.Message}. "
                    + "Is another member running there? Choose another peer address.",
                exception);
        }

        return [.. _listening.Select(static socket => socket.LocalEndPoint).OfType<IPEndPoint>()];
    }

    public void Start()
    {
        foreach (Socket socket in _listening)
        {
            _accepting.Add(Task.Run(() => AcceptAsync(socket)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        foreach (Socket socket in _listening)
        {
            socket.Dispose();
        }

        lock (_lock)
        {
            foreach (Socket socket in _open.Keys)
            {
                socket.Dispose();
            }
        }

        await Task.WhenAll(_accepting).ConfigureAwait(false);
        _stop.Dispose();
    }

    /// <summary>Closes every connection of a member. It may connect again, and is judged anew.</summary>
    public void Disconnect(MemberId member)
    {
        lock (_lock)
        {
            foreach ((Socket socket, Caller caller) in _open)
            {
                if (caller.Id == member)
                {
                    socket.Dispose();
                }
            }
        }
    }

    /// <summary>Judges the connected peers again, after a change of the configuration.</summary>
    public void Readmit()
    {
        List<KeyValuePair<Socket, Caller>> connected;
        lock (_lock)
        {
            connected = [.. _open.Where(static connection => !connection.Value.Id.IsNone)];
        }

        foreach ((Socket socket, Caller caller) in connected)
        {
            if (_options.Judge is null && Admit(caller.Id, caller.Incarnation) == HandshakeStatus.LostItsDisk)
            {
                socket.Dispose();
            }
        }
    }

    /// <summary>Whether a member has sent something that was not read yet.</summary>
    public bool HasUnread()
    {
        lock (_lock)
        {
            return _open.Any(static connection => !connection.Value.Id.IsNone && ThreadStream.HasUnread(connection.Key));
        }
    }

    private async Task AcceptAsync(Socket listening)
    {
        bool hasFailed = false;
        while (!_stop.IsCancellationRequested)
        {
            Socket socket;
            try
            {
                if (hasFailed)
                {
                    // A process that has no file descriptors left is refused at once each time, as long as somebody wants to connect.
                    await Pause.ForAsync(RestAfterFailure, _stop.Token).ConfigureAwait(false);
                }

                socket = await listening.AcceptAsync(_stop.Token).ConfigureAwait(false);
                hasFailed = false;
            }
            catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException exception)
            {
                if (!hasFailed && !_stop.IsCancellationRequested)
                {
                    _log.PeerRefused("a connection", exception.Message);
                }

                hasFailed = true;
                continue;
            }

            lock (_lock)
            {
                if (_open.Count >= MaxConnections)
                {
                    socket.Dispose();
                    continue;
                }

                _open.Add(socket, new Caller(MemberId.None));
            }

            UrgentThread.Run("veche-peer", () => _ = ServeAsync(socket));
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        string remote = HostSockets.Unmapped(socket.RemoteEndPoint)?.ToString() is { Length: > 0 } name ? name : "a process of this machine";
        try
        {
            if (socket.AddressFamily != AddressFamily.Unix)
            {
                socket.NoDelay = true;
            }

            PeerSockets.DetectGonePeers(socket, GoneAfterMs);
            var stream = new ThreadStream(socket);
            await using (stream.ConfigureAwait(false))
            {
                (Stream secured, Handshake hello)? greeted = await GreetAsync(socket, stream, remote).ConfigureAwait(false);
                if (greeted is not { } peer)
                {
                    return;
                }

                if (peer.hello.Purpose != ConnectionPurpose.Messages)
                {
                    stream.LeaveThread();
                }

                if (_receiver is null || peer.hello.Purpose is ConnectionPurpose.Membership or ConnectionPurpose.Newcomer or ConnectionPurpose.Autopilot)
                {
                    ReadOnlyMemory<byte>? description =
                        peer.hello.Purpose == ConnectionPurpose.Autopilot ? WaitingReport?.Invoke() ?? _options.Autopilot?.Report().Write()
                        : peer.hello.IsProbe ? Introduce?.Invoke(peer.hello)
                        : _options.Describe?.Invoke();
                    await DescribeAsync(peer.secured, description ?? default).ConfigureAwait(false);
                    return;
                }

                if (peer.hello.Purpose == ConnectionPurpose.Presence)
                {
                    await TellPresenceAsync(peer.hello.From, peer.secured).ConfigureAwait(false);
                    return;
                }

                var caller = new Caller(peer.hello.From) { Incarnation = peer.hello.Incarnation };
                lock (_lock)
                {
                    _open[socket] = caller;
                }

                // Somebody may have been removed, or cut off, between the judgement and now.
                if (IsCutOff(peer.hello.From) || Admit(peer.hello.From, peer.hello.Incarnation) != HandshakeStatus.Welcome)
                {
                    return;
                }

                if (peer.hello.IsForSnapshot)
                {
                    await _receiver.ReceiveSnapshotAsync(
                        peer.hello.From, peer.hello.Purpose == ConnectionPurpose.WitnessSnapshot, peer.secured, _stop.Token).ConfigureAwait(false);
                }
                else
                {
                    // The peer sends nothing until its handshake is answered, so TLS holds no unread bytes yet.
                    if (stream.ShareThread() is { } readable)
                    {
                        await readable;
                    }

                    await ReceiveFramesAsync(_receiver, caller, peer.secured).ConfigureAwait(false);
                }
            }
        }
        catch (Exception exception) when (exception is IOException
            or SocketException
            or OperationCanceledException
            or ObjectDisposedException
            or System.Security.Authentication.AuthenticationException)
        {
            if (!_stop.IsCancellationRequested && exception is System.Security.Authentication.AuthenticationException)
            {
                _log.PeerRefused(remote, exception.Message);
            }
        }
        catch (OtherFoundersException exception)
        {
            OtherFounders?.Invoke(remote, exception);
        }
#pragma warning disable CA1031 // Whatever it was, for instance from a callback of TLS, ends this connection alone, and the operator should know.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _log.PeerRefused(remote, exception.Message);
        }
        finally
        {
            Caller? ended;
            lock (_lock)
            {
                _open.Remove(socket, out ended);
            }

            socket.Dispose();
            if (ended is { HasDelivered: true })
            {
                Disconnected?.Invoke(ended.Id);
            }
        }
    }

    private async Task<(Stream Stream, Handshake Hello)?> GreetAsync(Socket socket, Stream stream, string remote)
    {
        using Deadline timeout = _clock.Limit(HandshakeTimeout, _stop.Token);
        if (_tls is not null)
        {
            var secured = new PeerTlsStream(stream, socket);
            SslServerAuthenticationOptions settings = _tls.Server();
            settings.ClientCertificateRequired |= !_tls.AllowsMembersWithoutCertificate;
            await secured.AuthenticateAsServerAsync(Network.OfflineTls.From(settings), timeout.Token).ConfigureAwait(false);

            // A validation callback may have accepted that there is none.
            if (!_tls.AllowsMembersWithoutCertificate && secured.RemoteCertificate is null)
            {
                throw new System.Security.Authentication.AuthenticationException(
                    $"it has no certificate. Give it ClientCertificates, or set {nameof(PeerTls)}.{nameof(PeerTls.AllowsMembersWithoutCertificate)}");
            }

            stream = secured;
        }

        byte[] hello = new byte[Handshake.Length];
        await stream.ReadExactlyAsync(hello, timeout.Token).ConfigureAwait(false);
        HandshakeStatus status = Handshake.TryRead(hello, out Handshake handshake)
            ? handshake.Judge(_options.ClusterId, _options.Id, Admit)
            : HandshakeStatus.Malformed;
        if (IsCutOff(handshake.From))
        {
            return null;
        }

        if (status == HandshakeStatus.Welcome && handshake.IsProbe && IsExpelled?.Invoke() == true)
        {
            // Removed would tell the caller that it was removed itself.
            status = HandshakeStatus.WrongMember;
        }

        await stream.WriteAsync(new[] { (byte)status }, timeout.Token).ConfigureAwait(false);
        await stream.FlushAsync(timeout.Token).ConfigureAwait(false);
        if (status != HandshakeStatus.Welcome)
        {
            _log.PeerRefused(remote, $"its handshake was answered with {status}");
            if (status is HandshakeStatus.Removed or HandshakeStatus.LostItsDisk && History is not null
                && await DescribeAsync(stream, History()).ConfigureAwait(false) is { Length: > 0 } summary)
            {
                RefusedFork?.Invoke(handshake.From, summary);
            }

            return null;
        }

        return (stream, handshake);
    }

    /// <summary>Whether a connection is open on which this member sends messages.</summary>
    public bool IsConnectedFrom(MemberId member)
    {
        lock (_lock)
        {
            return _open.Values.Any(caller => caller.Id == member && caller.HasDelivered);
        }
    }

    private bool IsCutOff(MemberId member) => _receiver is null ? !member.IsNone : _options.Hears?.Invoke(member) == false;

    private Task<string> DescribeAsync(Stream stream, ReadOnlyMemory<byte> description)
    {
        byte[] answer = new byte[4 + description.Length];
        BinaryPrimitives.WriteInt32LittleEndian(answer, description.Length);
        description.Span.CopyTo(answer.AsSpan(4));
        return AnswerAsync(stream, answer);
    }

    /// <summary>Returns the start of what the other side sends after it.</summary>
    private async Task<string> AnswerAsync(Stream stream, byte[] answer)
    {
        using Deadline timeout = _clock.Limit(HandshakeTimeout, _stop.Token);
        await stream.WriteAsync(answer, timeout.Token).ConfigureAwait(false);
        await stream.FlushAsync(timeout.Token).ConfigureAwait(false);

        // The other side closes when it has everything.
        byte[] reply = new byte[1024];
        int length = await stream.ReadAtLeastAsync(reply, reply.Length, throwOnEndOfStream: false, timeout.Token).ConfigureAwait(false);
        return System.Text.Encoding.UTF8.GetString(reply, 0, length);
    }

    /// <summary>How many bytes have come on the connections that are open from a member; -1 when there are none.</summary>
    private async Task TellPresenceAsync(MemberId member, Stream stream)
    {
        long received = -1;
        lock (_lock)
        {
            foreach (Caller caller in _open.Values)
            {
                received = caller.Id == member ? Math.Max(received, 0) + caller.Received : received;
            }
        }

        byte[] answer = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(answer, received);
        await AnswerAsync(stream, answer).ConfigureAwait(false);
    }

    private async Task ReceiveFramesAsync(IPeerReceiver receiver, Caller caller, Stream stream)
    {
        MemberId from = caller.Id;
        byte[] buffer = new byte[64 << 10];
        int filled = 0;
        List<ReplicaInput> batch = [];
        Lineage? lineage = null;
        while (true)
        {
            int read = await stream.ReadAsync(buffer.AsMemory(filled), _stop.Token).ConfigureAwait(false);
            if (read == 0 || IsCutOff(from))
            {
                return;
            }

            filled += read;
            caller.Received += read;
            receiver.ReceivedBytes(from, read);
            int consumed = 0;
            while (filled - consumed >= Frames.HeaderLength)
            {
                int length = BinaryPrimitives.ReadInt32LittleEndian(buffer.AsSpan(consumed));
                if (length is < 0 or > Frames.MaxBodyBytes)
                {
                    throw new InvalidDataException($"a frame claims {length} bytes; at most {Frames.MaxBodyBytes} are allowed");
                }

                int whole = Frames.HeaderLength + length;
                if (filled - consumed < whole)
                {
                    if (buffer.Length < whole)
                    {
                        // A long frame is on its way: make room for it, but only as its bytes really come.
                        int size = Math.Min(Math.Max(whole, buffer.Length), Math.Max(buffer.Length * 2, filled - consumed + (64 << 10)));
                        if (size > buffer.Length)
                        {
                            byte[] larger = new byte[size];
                            buffer.AsSpan(consumed, filled - consumed).CopyTo(larger);
                            buffer = larger;
                            filled -= consumed;
                            consumed = 0;
                        }
                    }

                    break;
                }

                receiver.ReceiveFrame(from, (FrameKind)buffer[consumed + 4], buffer.AsSpan(consumed + Frames.HeaderLength, length), batch, ref lineage);
                consumed += whole;
            }

            if (batch.Count > 0)
            {
                if (!caller.HasDelivered && batch[0] is not ReplicaInput.Greeted)
                {
                    throw Greeting.RefusalOf(from);
                }

                caller.HasDelivered = true;
                receiver.Deliver(batch);
                batch.Clear();
            }

            if (consumed > 0)
            {
                buffer.AsSpan(consumed, filled - consumed).CopyTo(buffer);
                filled -= consumed;
            }

            if (buffer.Length > (4 << 20) && filled < (64 << 10))
            {
                Array.Resize(ref buffer, 64 << 10);
            }
        }
    }

    /// <summary>Who is at the other end of a connection, and how much has come from there.</summary>
    private sealed class Caller(MemberId id)
    {
        public MemberId Id => id;

        public ulong Incarnation { get; init; }

        public long Received { get; set; }

        /// <summary>It has brought something for the replica.</summary>
        public bool HasDelivered { get; set; }
    }
}

/// <summary>Takes what other members send. Each connection calls it from one thread at a time; different connections at the same time.</summary>
internal interface IPeerReceiver
{
    /// <summary>One frame. What it brings for the replica is added to <paramref name="batch"/>. The span is only valid during the call.</summary>
    /// <exception cref="InvalidDataException">The frame makes no sense; its connection is closed.</exception>
    void ReceiveFrame(MemberId from, FrameKind kind, ReadOnlySpan<byte> body, List<ReplicaInput> batch, ref Lineage? lineage);

    /// <summary>Everything that arrived together, for the replica.</summary>
    void Deliver(List<ReplicaInput> batch);

    /// <summary>Counts bytes.</summary>
    void ReceivedBytes(MemberId from, int count);

    /// <summary>Receives a snapshot on a connection of its own.</summary>
    Task ReceiveSnapshotAsync(MemberId from, bool forWitness, Stream stream, CancellationToken cancellationToken);
}
