using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Veche.Hosting;
using Veche.Server.Direct;
using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>
/// The life of a client's HTTP/2 connection (RFC 9113): the preface, the read loop with its backpressure, timeouts, and GOAWAY. One task reads, and nothing that
/// it calls blocks.
/// </summary>
internal sealed class ClientConnection
{
    /// <summary>How long the preface, or a field block that has begun, may take.</summary>
    private const long HeadersTimeoutMs = 30_000;

    /// <summary>How long a connection that has ended waits for GOAWAY to leave, and for its handlers, before the socket is aborted.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>How long a member that stops waits for a client to close the connection, after the client's last stream has ended.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    /// <summary>How long a member that stops still takes streams that a client began before it saw the first GOAWAY.</summary>
    public static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan FloodPause = TimeSpan.FromMilliseconds(50);

    private readonly ConnectionContext _connection;
    private readonly ConnectionLimits _limits;
    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private readonly ConnectionMemory _memory;
    private readonly ClientStreams _streams;
    private readonly ControlFrameBudget _budget = new();
    private readonly RequestRouter _requests;
    private readonly FrameHandler _frames;
    private readonly KeepAlivePings _pings;
    private bool _hasPreface;
    private Violation? _error;
    private volatile bool _isDraining;
    private volatile bool _isStopping;

    /// <param name="connection">The client's connection, with a <see cref="ConnectionMemory"/> among its features.</param>
    /// <param name="kestrel">Serves the calls that are not answered directly.</param>
    /// <param name="calls">The methods that are answered directly; null for none.</param>
    /// <param name="limits">The limits of the connection.</param>
    /// <param name="time">The clock.</param>
    public ClientConnection(ConnectionContext connection, ConnectionDelegate kestrel, DirectCalls? calls, ConnectionLimits limits, TimeProvider time)
    {
        _connection = connection;
        _limits = limits;
        _time = time;
        _startedAt = time.GetTimestamp();
        _memory = connection.Features.GetRequiredFeature<ConnectionMemory>();
        _streams = new ClientStreams(connection.Transport.Output, _memory);
        _requests = new RequestRouter(connection, _streams, calls, limits, _budget, () => new FallbackConnection(_streams, connection, kestrel, Fail));
        _frames = new FrameHandler(_streams, _requests, _memory, _budget, CloseWhenIdle);
        _pings = new KeepAlivePings(limits.PingAfter, limits.PingTimeout, nowMs: 0);
    }

    private long NowMs => (long)_time.GetElapsedTime(_startedAt).TotalMilliseconds;

    /// <summary>Reading more would only add to what waits.</summary>
    private bool MustPause => _streams.IsBehind || _streams.Fallback is { IsBehind: true } || _budget.IsEmpty;

    /// <summary>Serves the client until either side ends the connection. Returns when no handler runs for it any more.</summary>
    public async Task ServeAsync()
    {
        if (!_memory.TryHold(0, Precedence.Lasting))
        {
            // Before the preface, so that gRPC's clients back off and use their other endpoints.
            return;
        }

        CancellationToken stopping = _connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;
        _connection.Features.Get<IConnectionHeartbeatFeature>()?.OnHeartbeat(static state => ((ClientConnection)state).Tick(), this);
        SendPreface();
        using ITimer roundTrip = _time.CreateTimer(
            static state => ((ClientConnection)state!).EndDrain(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        using CancellationTokenRegistration draining = stopping.UnsafeRegister(_ => Drain(roundTrip), null);
        try
        {
            await ReadAsync(_connection.Transport.Input).ConfigureAwait(false);
        }
        catch (Http2Exception exception)
        {
            _error = exception.Violation;
        }
        catch (Exception exception) when (exception is IOException or ConnectionAbortedException or OperationCanceledException)
        {
            // The client is gone, so there is no use in waiting for it to read.
            Abort("The client has disconnected.");
        }
        finally
        {
            await CloseAsync().ConfigureAwait(false);
        }
    }

    private void SendPreface()
    {
        Span<byte> settings = stackalloc byte[3 * Settings.EntryBytes];
        Settings.Write(settings, Setting.MaxConcurrentStreams, _limits.MaxStreams);
        Settings.Write(settings[Settings.EntryBytes..], Setting.InitialWindowSize, ConnectionLimits.StreamWindow(_memory.Budget));
        Settings.Write(settings[(2 * Settings.EntryBytes)..], Setting.MaxHeaderListSize, HeaderDecoder.MaxListBytes);
        _streams.Write(FrameType.Settings, 0, 0, settings);
        _streams.Write(FrameType.WindowUpdate, 0, ConnectionLimits.ConnectionWindow - ClientStreams.DefaultWindow);
        _streams.Flush();
    }

    private async Task ReadAsync(PipeReader input)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;

            // Pooled, because thousands of connections would each keep one.
            byte[] scratch = ArrayPool<byte>.Shared.Rent(Frame.MaxPayloadBytes);
            bool isPaused = ReadFrames(ref buffer, scratch);
            ArrayPool<byte>.Shared.Return(scratch);
            _streams.Flush();
            _memory.HoldPartialFrame(isPaused ? 0 : buffer.Length);
            input.AdvanceTo(buffer.Start, isPaused ? buffer.Start : buffer.End);
            if (_memory.IsClosed)
            {
                // The eviction's abort waits on the pool, and what is read until then is not charged.
                throw new ConnectionAbortedException();
            }

            if ((read.IsCompleted && !isPaused) || _error is not null || (_isDraining && _streams.Count == 0))
            {
                return;
            }

            if (isPaused)
            {
                await PauseAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Handles the complete frames in a buffer. True when it stops early, for backpressure.</summary>
    private bool ReadFrames(ref ReadOnlySequence<byte> buffer, byte[] scratch)
    {
        long nowMs = NowMs;
        _pings.Received(nowMs);
        _budget.Refill(nowMs, _streams.FramesSent);
        if (!_hasPreface && !TryReadPreface(ref buffer))
        {
            return false;
        }

        // Requests that arrive together go to the leader together.
        using ReplicaLoop.Gathering gathering = ReplicaLoop.Gather();
        while (_error is null && buffer.Length >= Frame.HeaderBytes)
        {
            if (MustPause)
            {
                return true;
            }

            if (!Frame.TryRead(ref buffer, ref scratch, out Frame frame, out ReadOnlySpan<byte> payload))
            {
                break;
            }

            _frames.OnFrame(frame, payload, nowMs);
        }

        return false;
    }

    private bool TryReadPreface(ref ReadOnlySequence<byte> buffer)
    {
        Span<byte> start = stackalloc byte[(int)Math.Min(buffer.Length, Frame.Preface.Length)];
        buffer.Slice(0, start.Length).CopyTo(start);
        Violation.Require(Frame.Preface.StartsWith(start), Violation.InvalidPreface);
        _hasPreface = start.Length == Frame.Preface.Length;
        if (_hasPreface)
        {
            buffer = buffer.Slice(start.Length);
        }

        return _hasPreface;
    }

    private async Task PauseAsync()
    {
        if (_streams.IsBehind)
        {
            await _streams.CaughtUpAsync().ConfigureAwait(false);
        }

        if (_streams.Fallback is { IsBehind: true } fallback)
        {
            await fallback.CaughtUpAsync().ConfigureAwait(false);
        }

        if (_budget.IsEmpty)
        {
            _memory.Report(Limit.ControlFrames);
            await Task.Delay(FloodPause, _time, _connection.ConnectionClosed).ConfigureAwait(false);
        }
    }

    /// <summary>Sends GOAWAY, cancels what still runs, and closes the connection (RFC 9113, 5.4.1 and 6.8).</summary>
    private async Task CloseAsync()
    {
        Violation? error = _error;
        await using ITimer timeout = _time.CreateTimer(
            static state => ((ClientConnection)state!).Abort("The connection did not close in time."), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (error is not null)
        {
            _memory.ReportProtocolError(error.ToString());
            timeout.Change(CloseTimeout, Timeout.InfiniteTimeSpan);
        }

        // The client may retry the streams above this one elsewhere.
        SendGoAway(_requests.LastStreamId, error);
        _streams.CloseAll().ForEach(static stream => stream.Call?.Cancel());
        await _streams.SentAsync().ConfigureAwait(false);
        if (error is null && _isStopping)
        {
            await LingerAsync().ConfigureAwait(false);
        }

        timeout.Change(CloseTimeout, Timeout.InfiniteTimeSpan);
        await _requests.EndedAsync().ConfigureAwait(false);
        await _connection.Transport.Output.CompleteAsync().ConfigureAwait(false);
        await _connection.Transport.Input.CompleteAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Lets the client close first, and discards what it still sends. A socket that is closed with unread data is reset, and .NET's client reports a close
    /// right behind the trailers of a duplex stream as a protocol error. Either way the client would lose the status of its calls.
    /// </summary>
    private async Task LingerAsync()
    {
        PipeReader input = _connection.Transport.Input;
        using var limit = new CancellationTokenSource(Linger, _time);
        try
        {
            ReadResult read;
            do
            {
                read = await input.ReadAsync(limit.Token).ConfigureAwait(false);
                input.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException)
        {
            // The time is up, or the client has reset the connection. It is closed next.
        }
    }

    /// <summary>The member stops. The client must open no more streams, but those that are on their way are served (RFC 9113, 6.8).</summary>
    private void Drain(ITimer roundTrip)
    {
        _isStopping = true;
        roundTrip.Change(RoundTrip, Timeout.InfiniteTimeSpan);
        SendGoAway(int.MaxValue, error: null);
    }

    /// <summary>Most clients have closed the connection by now. A stream that the last GOAWAY refuses fails, unless it is small enough for gRPC to repeat.</summary>
    private void EndDrain()
    {
        CloseWhenIdle();
        WakeReader();
    }

    private void CloseWhenIdle()
    {
        _streams.AllClosed = WakeReader;
        _isDraining = true;
    }

    /// <summary>On another thread, because the caller may hold a lock.</summary>
    private void WakeReader() =>
        ThreadPool.UnsafeQueueUserWorkItem(static input => input.CancelPendingRead(), _connection.Transport.Input, preferLocal: false);

    /// <summary>A connection error that the reader has not found itself. The first one counts.</summary>
    private void Fail(Violation error)
    {
        Interlocked.CompareExchange(ref _error, error, null);
        WakeReader();
    }

    private void Abort(string reason) => _connection.Abort(new ConnectionAbortedException(reason));

    private void SendGoAway(int lastStreamId, Violation? error)
    {
        byte[] payload = [.. new byte[2 * sizeof(int)], .. Encoding.ASCII.GetBytes(error?.ToString() ?? string.Empty)];
        BinaryPrimitives.WriteInt32BigEndian(payload, lastStreamId);
        BinaryPrimitives.WriteInt32BigEndian(payload.AsSpan(sizeof(int)), (int)(error?.Error ?? Http2Error.NoError));
        _streams.Write(FrameType.GoAway, 0, 0, payload);
        _streams.Flush();
    }

    /// <summary>Kestrel's heartbeat calls this once a second.</summary>
    private void Tick()
    {
        long nowMs = NowMs;
        _streams.SendOwedAck();
        if (_pings.IsDue(nowMs))
        {
            _streams.Write(FrameType.Ping, 0, 0, new byte[sizeof(long)]);
        }

        if (_pings.IsOverdue(nowMs) || nowMs - _frames.WaitingSinceMs > HeadersTimeoutMs)
        {
            Abort("The client does not respond.");
        }

        _streams.Flush();
    }
}
