using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>Handles each frame that a client sends (RFC 9113, 6). What belongs to a request goes on to the <see cref="RequestRouter"/>.</summary>
/// <param name="streams">The sending side.</param>
/// <param name="requests">Gets HEADERS and DATA.</param>
/// <param name="memory">The connection's account.</param>
/// <param name="budget">Pays for the frames that carry no request.</param>
/// <param name="onGoAway">Called when the client sends GOAWAY.</param>
internal sealed class FrameHandler(ClientStreams streams, RequestRouter requests, ConnectionMemory memory, ControlFrameBudget budget, Action onGoAway)
{
    private const long NotWaiting = long.MaxValue;

    /// <summary>A change of the initial window visits every stream, so it costs a token for this many of them.</summary>
    private const int StreamsPerToken = 16;

    private readonly FieldBlockBuffer _block = new(memory);

    /// <summary>The HEADERS frame whose field block goes on in CONTINUATION frames.</summary>
    private (Frame Frame, int Dependency)? _unfinished;
    private bool _hasSettings;
    private long _waitingSinceMs;

    /// <summary>DATA that has not been returned to the connection's window.</summary>
    private int _receivedBytes;

    /// <summary>Since when the first SETTINGS or the end of a field block is due; <see cref="long.MaxValue"/> when neither is.</summary>
    public long WaitingSinceMs => Volatile.Read(ref _waitingSinceMs);

    /// <exception cref="Http2Exception">The frame is a connection error.</exception>
    public void OnFrame(Frame frame, ReadOnlySpan<byte> payload, long nowMs)
    {
        Violation.Require(_hasSettings || frame.Type == FrameType.Settings, Violation.SettingsNotFirst);
        Violation.Require(
            _unfinished is not { } open || (frame.Type == FrameType.Continuation && frame.StreamId == open.Frame.StreamId), Violation.FieldBlockInterrupted);
        frame.Check();
        switch (frame.Type)
        {
            case FrameType.Data:
                OnData(frame, payload);
                return;
            case FrameType.Headers:
                OnHeaders(frame, payload, nowMs);
                return;
            case FrameType.Continuation:
                OnContinuation(frame, payload);
                break;
            case FrameType.Priority:
                OnPriority(frame, payload);
                break;
            case FrameType.RstStream:
                // On an idle stream this is a connection error (6.4). gRPC's C core sends it for a call that is cancelled early, and grpc-go ignores it.
                requests.OnReset(frame.StreamId);
                break;
            case FrameType.Settings:
                OnSettings(frame, payload);
                break;
            case FrameType.Ping when frame.IsAck:
                streams.OnPingAck(payload);
                break;
            case FrameType.Ping:
                streams.OnPing(payload);
                break;
            case FrameType.GoAway:
                onGoAway();
                break;
            case FrameType.WindowUpdate:
                OnWindowUpdate(frame.StreamId, Frame.Read31Bits(payload));
                break;
        }

        budget.Spend();
    }

    private void OnData(Frame frame, ReadOnlySpan<byte> payload)
    {
        Violation.Require(!requests.IsIdle(frame.StreamId), Violation.DataOnIdleStream);
        ReadOnlySpan<byte> data = frame.Content(payload, out _);
        if (data.IsEmpty && !frame.EndsStream)
        {
            budget.Spend();
        }

        _receivedBytes += frame.Length;
        if (_receivedBytes >= ConnectionLimits.ConnectionWindow / 4)
        {
            streams.Write(FrameType.WindowUpdate, 0, _receivedBytes);
            _receivedBytes = 0;
        }

        requests.OnData(frame, data);
    }

    private void OnHeaders(Frame frame, ReadOnlySpan<byte> payload, long nowMs)
    {
        ReadOnlySpan<byte> fragment = frame.Content(payload, out int dependency);
        if (frame.EndsHeaders)
        {
            requests.OnHeaders(frame, dependency, fragment);
            return;
        }

        _unfinished = (frame, dependency);
        Volatile.Write(ref _waitingSinceMs, nowMs);
        _block.Append(fragment);
    }

    private void OnContinuation(Frame frame, ReadOnlySpan<byte> fragment)
    {
        (Frame headers, int dependency) = _unfinished ?? throw new Http2Exception(Violation.UnexpectedContinuation);
        _block.Append(fragment);
        if (frame.EndsHeaders)
        {
            _unfinished = null;
            Volatile.Write(ref _waitingSinceMs, NotWaiting);
            requests.OnHeaders(headers, dependency, _block.Block);
            _block.Clear();
        }
    }

    /// <summary>Priorities are deprecated (5.3.2), and only checked.</summary>
    private void OnPriority(Frame frame, ReadOnlySpan<byte> payload)
    {
        if (payload.Length != Frame.PriorityBytes)
        {
            requests.FailStream(frame.StreamId, Violation.PriorityLength);
        }
        else if (Frame.Read31Bits(payload) == frame.StreamId)
        {
            requests.FailStream(frame.StreamId, Violation.SelfDependency);
        }
    }

    private void OnSettings(Frame frame, ReadOnlySpan<byte> payload)
    {
        _hasSettings = true;
        Volatile.Write(ref _waitingSinceMs, NotWaiting);
        if (frame.IsAck)
        {
            return;
        }

        var settings = Settings.Read(payload);
        streams.Apply(settings);
        if (settings.InitialWindowSize is not null)
        {
            budget.Spend(streams.Count / StreamsPerToken);
        }
    }

    private void OnWindowUpdate(int streamId, int increment)
    {
        if (streamId == 0)
        {
            Violation.Require(increment > 0, Violation.ZeroConnectionIncrement);
            streams.AddConnectionWindow(increment);
            return;
        }

        Violation.Require(!requests.IsIdle(streamId), Violation.WindowUpdateOnIdleStream);
        if (streams.Find(streamId) is not { } stream)
        {
            return;
        }

        if (increment == 0)
        {
            requests.FailStream(streamId, Violation.ZeroStreamIncrement);
        }
        else if (!streams.TryAddWindow(stream, increment))
        {
            requests.FailStream(streamId, Violation.StreamWindowOverflow);
        }
    }
}
