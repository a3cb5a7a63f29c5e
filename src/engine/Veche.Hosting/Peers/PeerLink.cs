using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using System.Security.Authentication;
using Veche.Raft;
using Veche.Replica.Forks;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>
/// The way out to one other member: a connection that is kept up, and what waits to be sent on it. What cannot be sent is dropped:
/// the protocol expects losses, and a queue for an absent member would only grow.
/// </summary>
internal sealed class PeerLink : IAsyncDisposable
{
    /// <summary>Unsent bytes that make a second connection worth its thread.</summary>
    private const int BulkBytes = 16 << 10;

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxReconnectDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly PeerDialer _dialer;
    private readonly AddressBook<DnsEndPoint> _addresses;
    private readonly PeerMetrics _metrics;
    private readonly Action<MemberId>? _lost;
    private readonly Action<MemberId>? _refused;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _retryNow = new(0);
    private readonly Task _running;
    private SendBuffer _buffer = new();
    private SendBuffer _spare = new();
    private PeerConnection? _connection;
    private bool _sending;
    private Lineage? _sentLineage;

    /// <summary>Sends what cannot leave at once: much under TLS, or more than the kernel takes. Made when it is first needed.</summary>
    private WorkQueue<(PeerConnection Connection, int AlreadySent)>? _sender;
    private volatile DnsEndPoint? _address;
    private long _connectedSinceNs;
    private volatile TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile PeerLink? _control;
    private int _disposed;

    /// <summary>Without <paramref name="lost"/> it is the <see cref="Control"/> link of another.</summary>
    public PeerLink(
        MemberId peer, PeerDialer dialer, AddressBook<DnsEndPoint> addresses, PeerMetrics metrics, Action<MemberId>? lost, Action<MemberId>? refused = null)
    {
        Peer = peer;
        _dialer = dialer;
        _addresses = addresses;
        _metrics = metrics;
        _lost = lost;
        _refused = refused;
        _running = Task.Run(RunAsync);
    }

    public MemberId Peer { get; }

    /// <summary>Unsent bytes after which a connection counts as stuck and is dropped.</summary>
    public long MaxUnsentBytes { get; init; } = Replica.Start.QueueLimits.Largest.UnsentBytes;

    public long BufferBytes => _buffer.Capacity + _spare.Capacity;

    public bool IsConnected => Volatile.Read(ref _connection) is not null;

    /// <summary>The link for heartbeats, reads and calls. Once this one has carried bulk it is a second connection, so that they do not queue behind entries.</summary>
    public PeerLink Control => _control is { IsConnected: true } control && IsConnected ? control : this;

    /// <summary>Ends when there is a connection.</summary>
    public Task Opened => _opened.Task;

    /// <summary>Ends when the present connection does, or the next one if there is none.</summary>
    public Task Closed => _closed.Task;

    /// <summary>Where the peer answered; null while there is no connection.</summary>
    public DnsEndPoint? Address => IsConnected ? _address : null;

    /// <summary>When the connection was made, on the monotonic clock; 0 while there is none.</summary>
    public long ConnectedSinceNs => Interlocked.Read(ref _connectedSinceNs);

    /// <summary>Adds frames to what is sent next; false when there is no connection. <see cref="Flush"/> sends.</summary>
    public bool Write<TState>(TState state, Action<SendBuffer, TState> encode, Lineage? lineage = null)
    {
        lock (_lock)
        {
            if (_connection is null)
            {
                return false;
            }

            if (lineage is not null && lineage != _sentLineage)
            {
                LineageFrame.Write(_buffer, lineage);
                _sentLineage = lineage;
            }

            encode(_buffer, state);
            if (_buffer.Length > BulkBytes && _lost is not null && _disposed == 0)
            {
                _control ??= new PeerLink(Peer, _dialer, _addresses, _metrics, lost: null) { MaxUnsentBytes = MaxUnsentBytes };
            }

            if (_buffer.Length > MaxUnsentBytes)
            {
                _connection.Abort();
            }

            return true;
        }
    }

    /// <summary>Sends what was written: at once on this thread when the kernel takes it, in the background otherwise.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            if (_connection is null || _sending || _buffer.Length == 0)
            {
                return;
            }

            int sent = _connection.TrySendNow(_buffer.Written);
            _metrics.Sent(Math.Max(sent, 0));
            if (sent == _buffer.Length)
            {
                _buffer.Clear();
                return;
            }

            _sending = true;
            _sender ??= new WorkQueue<(PeerConnection Connection, int AlreadySent)>("veche-send", SendInBackground, static _ => { }, isUrgent: true);
            _sender.Post((_connection, Math.Max(sent, 0)));
        }
    }

    /// <summary>The peer has just connected to this member, so it runs: the wait before the next dial ends now.</summary>
    public void RetryNow()
    {
        _control?.RetryNow();
        if (!IsConnected)
        {
            Probe();
        }
    }

    /// <summary>The peer may have died. The next dial shows that, so it does not wait, even if the end of this connection is still to come.</summary>
    public void Probe()
    {
        if (_retryNow.CurrentCount == 0)
        {
            _retryNow.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            // A member may be disconnected while the host stops; who comes second waits for the end too.
            await _running.ConfigureAwait(false);
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        lock (_lock)
        {
            _connection?.Abort();
        }

        await _running.ConfigureAwait(false);
        await (_control?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        _sender?.Dispose();
        _stop.Dispose();
    }

    private void SendInBackground(List<(PeerConnection Connection, int AlreadySent)> work)
    {
        foreach ((PeerConnection connection, int alreadySent) in work)
        {
            // This thread has nothing else to do than to wait for the connection.
            SendInBackgroundAsync(connection, alreadySent).GetAwaiter().GetResult();
        }
    }

    private async Task SendInBackgroundAsync(PeerConnection connection, int alreadySent)
    {
        try
        {
            while (true)
            {
                SendBuffer sending;
                lock (_lock)
                {
                    if (_buffer.Length == 0 || !ReferenceEquals(_connection, connection))
                    {
                        _sending = false;
                        return;
                    }

                    sending = _buffer;
                    _buffer = _spare;
                }

                await connection.SendAsync(sending.Written[alreadySent..], _stop.Token).ConfigureAwait(false);
                _metrics.Sent(sending.Length - alreadySent);
                alreadySent = 0;
                sending.Clear();
                _spare = sending;
            }
        }
#pragma warning disable CA1031 // Whatever it was, this connection is of no use any more, and another may be.
        catch (Exception)
#pragma warning restore CA1031
        {
            // The reader of the same connection sees the end of it too, and says so.
            connection.Abort();
            lock (_lock)
            {
                _spare = new SendBuffer();
                _sending = false;
            }
        }
    }

    /// <summary>The last dial was answered by a member of another cluster.</summary>
    public bool IsOfAnotherCluster { get; private set; }

    private async Task RunAsync()
    {
        TimeSpan delay = ReconnectDelay;
        while (!_stop.IsCancellationRequested)
        {
            bool isDialing = true;
            try
            {
                if (_addresses.CandidatesOf(Peer) is { Count: > 0 } candidates)
                {
                    using PeerConnection connection = await DialAsync(candidates).ConfigureAwait(false);
                    isDialing = IsOfAnotherCluster = false;
                    delay = ReconnectDelay;
                    Open(connection);
                    try
                    {
                        // Nothing is ever received here; a read ends when the connection does.
                        await connection.Stream.ReadAsync(new byte[1], _stop.Token).ConfigureAwait(false);
                    }
                    finally
                    {
                        Close(connection);
                    }
                }
            }
#pragma warning disable CA1031 // Whatever it was, for instance from a callback of TLS, the next attempt may succeed; without one the member would be cut off for good.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                if (isDialing && IsRefusal(exception))
                {
                    _refused?.Invoke(Peer);
                }

                IsOfAnotherCluster = exception is PeerRefusedException { Status: HandshakeStatus.WrongCluster };
                _dialer.Note(Peer, exception);
            }

            try
            {
                await _retryNow.WaitAsync(delay, _stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            delay = delay * 2 < MaxReconnectDelay ? delay * 2 : MaxReconnectDelay;
        }
    }

    /// <summary>No process listens. A proxy before it, or a process in its last moment, accepts the connection and closes it.</summary>
    private static bool IsRefusal(Exception exception) => exception.GetBaseException() switch
    {
        SocketException socket => socket.SocketErrorCode
            is SocketError.ConnectionRefused or SocketError.ConnectionReset or SocketError.Shutdown or SocketError.AddressNotAvailable,
        var cause => cause is IOException and not PeerRefusedException,
    };

    /// <summary>Connects to the first candidate at which the peer answers. When none does, throws what the first one did.</summary>
    private async Task<PeerConnection> DialAsync(List<DnsEndPoint> candidates)
    {
        ExceptionDispatchInfo? first = null;
        foreach (DnsEndPoint address in candidates)
        {
            try
            {
                _address = address;
                return await _dialer.DialAsync(Peer, address, ConnectionPurpose.Messages, _stop.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is IOException or SocketException or AuthenticationException)
            {
                first ??= ExceptionDispatchInfo.Capture(exception);
            }
        }

        first!.Throw();
        throw new UnreachableException();
    }

    private void Open(PeerConnection connection)
    {
        _dialer.Connected(Peer);
        var greeting = new Greeting(_addresses.CandidatesOf(_dialer.Self)) { Identities = _dialer.Identities(), ElectionTimeoutMs = _dialer.ElectionTimeoutMs };
        lock (_lock)
        {
            _buffer.Clear();
            greeting.Write(_buffer);
            _connection = connection;
            _sentLineage = null;
        }

        Flush();
        Interlocked.Exchange(ref _connectedSinceNs, _dialer.Clock.NowNs);
        _opened.SetResult();
    }

    private void Close(PeerConnection connection)
    {
        connection.Abort();
        Interlocked.Exchange(ref _connectedSinceNs, 0);
        _opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _connection = null;
            _buffer = new SendBuffer();
        }

        Interlocked.Exchange(ref _closed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        if (!_stop.IsCancellationRequested)
        {
            _lost?.Invoke(Peer);
        }
    }
}
