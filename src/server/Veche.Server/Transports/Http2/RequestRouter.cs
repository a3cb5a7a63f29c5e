using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Veche.Server.Direct;
using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>
/// The receiving side of a connection's streams (RFC 9113, 5.1 and 8.1). It admits or refuses each request, and gives it to a <see cref="DirectCall"/> or to
/// the <see cref="FallbackConnection"/>. Only the connection's reader uses it.
/// </summary>
/// <param name="connection">The client's connection.</param>
/// <param name="streams">The sending side.</param>
/// <param name="calls">The methods that are answered directly; null for none.</param>
/// <param name="limits">The limits of the connection.</param>
/// <param name="budget">Pays for the streams that are refused or fail.</param>
/// <param name="openFallback">Opens the connection to Kestrel, when the first call needs it.</param>
internal sealed class RequestRouter(
    ConnectionContext connection, ClientStreams streams, DirectCalls? calls, ConnectionLimits limits, ControlFrameBudget budget, Func<FallbackConnection> openFallback)
{
    private readonly ConnectionMemory _memory = connection.Features.GetRequiredFeature<ConnectionMemory>();
    private readonly RequestHeads _heads = new(calls);
    private readonly RunningCalls _running = new();

    /// <summary>The highest stream that the client has opened.</summary>
    public int LastStreamId { get; private set; }

    private FallbackConnection Fallback => streams.Fallback ??= OpenFallback();

    /// <summary>The member opens no streams, so the even ones are always idle.</summary>
    public bool IsIdle(int streamId) => streamId > LastStreamId || int.IsEvenInteger(streamId);

    /// <summary>A complete field block has arrived.</summary>
    /// <param name="frame">The HEADERS frame that began it.</param>
    /// <param name="dependency">The stream that the frame names as its priority; 0 for none.</param>
    /// <param name="block">The block.</param>
    public void OnHeaders(Frame frame, int dependency, ReadOnlySpan<byte> block)
    {
        RequestHead head = _heads.Read(block);
        Violation? selfDependency = dependency == frame.StreamId ? Violation.SelfDependency : null;
        if (frame.StreamId > LastStreamId)
        {
            LastStreamId = frame.StreamId;
            OnRequest(frame, head, selfDependency);
        }
        else if (streams.Find(frame.StreamId) is { } stream)
        {
            OnTrailers(frame, stream, selfDependency ?? FieldRules.CheckTrailers(head.Fields));
        }
        else
        {
            // Trailers may cross the member's RST_STREAM.
            Violation.Require(!head.IsRequest, Violation.StreamIdReused);
            budget.Spend();
        }
    }

    /// <param name="frame">A DATA frame on a stream that is not idle.</param>
    /// <param name="data">Its payload without padding.</param>
    public void OnData(Frame frame, ReadOnlySpan<byte> data)
    {
        ClientStream? stream = streams.Find(frame.StreamId);
        if (stream is null)
        {
            FailStream(frame.StreamId, Violation.FrameOnClosedStream);
        }
        else if (stream.HasReceivedEnd)
        {
            FailStream(frame.StreamId, Violation.FrameAfterEndStream);
        }
        else if (stream.AddReceiveWindow(-frame.Length) < 0)
        {
            FailStream(frame.StreamId, Violation.StreamWindowExceeded);
        }
        else
        {
            // Padding is dropped, and so is the body of a refused call. That is answered at its end, which a proxy expects.
            if ((stream.Call is { IsRefused: true } ? frame.Length : frame.Length - data.Length) is > 0 and int droppedBytes)
            {
                streams.ReturnWindow(stream, droppedBytes);
            }

            OnBody(stream, data, frame.EndsStream);
        }
    }

    /// <summary>The client has sent RST_STREAM.</summary>
    public void OnReset(int streamId)
    {
        if (streams.Find(streamId) is { } stream)
        {
            streams.Close(stream);
            stream.Call?.Cancel();
        }
    }

    /// <summary>A stream error (RFC 9113, 5.4.2).</summary>
    /// <exception cref="Http2Exception">The stream is idle, so it must not be reset.</exception>
    public void FailStream(int streamId, Violation violation)
    {
        Violation.Require(!IsIdle(streamId), violation);
        budget.Spend();
        ClientStream? stream = streams.Find(streamId);
        streams.Reset(streamId, violation.Error);
        stream?.Call?.Cancel();
    }

    /// <summary>Returns when no handler runs for the connection any more. To be called once, when its streams are closed.</summary>
    public async Task EndedAsync()
    {
        if (streams.Fallback is { } fallback)
        {
            await fallback.DisposeAsync().ConfigureAwait(false);
        }

        await _running.EndedAsync().ConfigureAwait(false);
    }

    private FallbackConnection OpenFallback()
    {
        _memory.Add(MemoryCosts.FallbackConnection);
        return openFallback();
    }

    private void OnRequest(Frame frame, RequestHead head, Violation? selfDependency)
    {
        if (head.IsTooLarge)
        {
            _memory.Report(Limit.HeaderSize);
            Refuse(frame, head.IsGrpc ? DirectAnswer.HeadersTooLarge : DirectAnswer.HttpStatus(StatusCodes.Status431RequestHeaderFieldsTooLarge));
            return;
        }

        if ((selfDependency ?? head.Malformed ?? CheckLength(head.BodyBytes, frame.EndsStream) ?? CheckStreamLimits()) is { } violation)
        {
            FailStream(frame.StreamId, violation);
            return;
        }

        bool isDirect = head.Method is not null && !frame.EndsStream && !calls!.AreFollowed;
        int bytes = !isDirect ? MemoryCosts.KestrelCall
            : head.Method is DirectStream || head.Precedence == Precedence.Lasting ? MemoryCosts.DirectStream : MemoryCosts.DirectCall;
        if (_memory.TryBeginCall(bytes + head.MemoryBytes, head.Precedence) is not { } memory)
        {
            Refuse(frame, head.IsGrpc ? DirectAnswer.TooManyRequests : DirectAnswer.HttpStatus(StatusCodes.Status429TooManyRequests));
            return;
        }

        ClientStream stream = streams.Open(frame.StreamId, memory);
        stream.AnnouncedBytes = head.BodyBytes;
        if (head.Method is DirectStream || !isDirect)
        {
            memory.Body.Consumed = WindowOf(stream);
        }

        if (isDirect)
        {
            stream.Call = new DirectCall(connection, streams, stream, head, calls!, _running);
            (head.Method as DirectStream)?.Begin(stream.Call, streams, stream);
            return;
        }

        if (frame.EndsStream)
        {
            memory.Body.Receive(default, isLast: true);
        }

        Fallback.Open(stream, head.Fields, frame.EndsStream);
        if (frame.EndsStream)
        {
            streams.EndReceiving(stream);
        }
    }

    private static Violation? CheckLength(long? leftBytes, bool isLast) => leftBytes < 0 || (isLast && leftBytes > 0) ? Violation.WrongContentLength : null;

    /// <summary>A method of its own, so that other calls allocate no closure.</summary>
    private Action<int> WindowOf(ClientStream stream) => bytes => streams.ReturnWindow(stream, bytes);

    private Violation? CheckStreamLimits()
    {
        if (streams.Count >= limits.MaxStreams)
        {
            _memory.Report(Limit.Streams);
            return Violation.TooManyStreams;
        }

        if (_memory.Calls >= limits.MaxCalls)
        {
            _memory.Report(Limit.CancelledCalls);
            return Violation.TooManyCancelledCalls;
        }

        return null;
    }

    /// <summary>Answers a request without opening its stream, and asks the client not to send the body (RFC 9113, 8.1).</summary>
    private void Refuse(Frame request, ReadOnlySpan<byte> response)
    {
        budget.Spend(1 + ControlFrameBudget.TokensPerFrameSent);
        streams.SendRefusal(request.StreamId, response);
        if (!request.EndsStream)
        {
            streams.Reset(request.StreamId, Http2Error.NoError);
        }
    }

    /// <summary>No service reads request trailers, so they only end the body.</summary>
    private void OnTrailers(Frame frame, ClientStream stream, Violation? violation)
    {
        if (stream.HasReceivedEnd)
        {
            violation = Violation.FrameAfterEndStream;
        }
        else if (!frame.EndsStream)
        {
            violation = Violation.TrailersWithoutEndStream;
        }

        if (violation is null)
        {
            OnBody(stream, default, isLast: true);
        }
        else
        {
            FailStream(stream.Id, violation);
        }
    }

    private void OnBody(ClientStream stream, ReadOnlySpan<byte> data, bool isLast)
    {
        stream.AnnouncedBytes -= data.Length;
        if (CheckLength(stream.AnnouncedBytes, isLast) is { } violation)
        {
            FailStream(stream.Id, violation);
            return;
        }

        // Another thread may close the stream at any moment.
        if (!stream.Memory.TryShare())
        {
            return;
        }

        using CallMemory memory = stream.Memory;
        if (isLast)
        {
            streams.EndReceiving(stream);
        }

        if (stream.Call is { Head.Method: not DirectStream } call)
        {
            // TryEnd is false when the deadline has passed meanwhile: then the call has its answer.
            if (!call.Take(data, isLast) && call.TryEnd())
            {
                HandOver(stream, call, isLast);
            }

            return;
        }

        if (isLast)
        {
            streams.Fallback?.EndRequest(stream);
        }

        memory.Body.Receive(data, isLast);
    }

    /// <summary>Gives Kestrel a call that began like a direct one. No handler has seen it yet, and its body is in its spool.</summary>
    private void HandOver(ClientStream stream, DirectCall call, bool isLast)
    {
        stream.Call = null;
        if (stream.Memory.TryHoldRequest(MemoryCosts.KestrelCall))
        {
            stream.Memory.Body.Consumed = WindowOf(stream);
            Fallback.Open(stream, call.Head.Fields, isLast);
        }
        else
        {
            streams.SendHeaders(stream, DirectAnswer.TooManyRequests, isLast: true);
            streams.ResetAfterResponse(stream, Http2Error.NoError);
        }
    }
}
