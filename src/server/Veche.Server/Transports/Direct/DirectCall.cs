using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Veche.Hosting;
using Veche.Server.Admission;
using Veche.Server.Http;
using Veche.Server.Http2;
using Veche.Server.Limits;

namespace Veche.Server.Direct;

/// <summary>
/// A direct call: its request as it comes in, what the services see of it, and its answer. Everything is made when somebody asks for it, and most of it nobody
/// asks for.
/// </summary>
internal sealed class DirectCall : ServerCallContext
{
    /// <summary>Before each message: whether it is compressed, and its length.</summary>
    public const int PrefixBytes = 5;

    private static readonly RpcException Exceeded = new(new Status(StatusCode.DeadlineExceeded, "Deadline Exceeded"));

    /// <summary>How long after its deadline a client may take to reset a call whose answer is half sent.</summary>
    private static readonly TimeSpan ResetDelay = TimeSpan.FromSeconds(2);

    private readonly ConnectionContext _connection;
    private readonly ClientStreams _streams;
    private readonly ClientStream _stream;
    private readonly RunningCalls _running;
    private readonly Timer? _timer;
    private readonly int _maxMessageBytes;

    /// <summary>The length of a request that comes in pieces, with its prefix; 0 until that has come.</summary>
    private long _framedBytes;
    private bool _isSpooled;
    private Metadata? _trailers;
    private Dictionary<object, object>? _state;
    private CancellationTokenSource? _cancel;
    private DirectBody? _answer;
    private volatile bool _isCancelled;
    private int _hasEnded;

    public DirectCall(ConnectionContext connection, ClientStreams streams, ClientStream stream, RequestHead head, DirectCalls calls, RunningCalls running)
    {
        _connection = connection;
        _streams = streams;
        _stream = stream;
        _running = running;
        _maxMessageBytes = calls.MaxMessageBytes;
        Head = head;
        Client = connection.Features.Get<ClientShare>();
        IsRefused = calls.RefusesAtOnce(head.Method!, Client);
        HasToWait = calls.HaveCallers;
        DeadlineCore = DateTime.MaxValue;
        if (head.Timeout != Timeout.InfiniteTimeSpan)
        {
            DeadlineCore = DateTime.UtcNow + head.Timeout;
            _timer = new Timer(static call => ((DirectCall)call!).PassDeadline(), this, Timeout.Infinite, Timeout.Infinite);

            // Started only now, because its callback reads the field.
            _timer.Change(head.Timeout, Timeout.InfiniteTimeSpan);
        }
    }

    public RequestHead Head { get; }

    /// <summary>The member is overloaded. The body is dropped as it comes.</summary>
    public bool IsRefused { get; }

    /// <summary>The connection's share of the member; null where nobody counts.</summary>
    public ClientShare? Client { get; }

    public CallMemory Memory => _stream.Memory;

    public (ClientStreams Streams, ClientStream Stream) Transport => (_streams, _stream);

    /// <summary>What TLS has found out about the client; null without TLS.</summary>
    public ITlsConnectionFeature? Tls => _connection.Features.Get<ITlsConnectionFeature>();

    /// <summary>Somebody has noted something.</summary>
    public bool HasState => _state is not null;

    /// <summary>Something is to be found out before it can be answered, and others on its connection should not wait for that.</summary>
    public bool HasToWait { get; }

    /// <summary>For an answer that is sent as it is made. A stream gets a new writer for each, and so keeps no buffer.</summary>
    public PipeWriter Answering =>
        _answer is { HasBegun: true } ? new DirectBody(_streams, _stream, hasBegun: true) : _answer ??= new DirectBody(_streams, _stream);

    protected override string MethodCore => Head.Method!.Path;

    protected override string HostCore => Head.Authority;

    protected override string PeerCore => _connection.RemoteEndPoint is IPEndPoint client ? $"{client.Address}:{client.Port}" : ":0";

    protected override DateTime DeadlineCore { get; }

    protected override Metadata RequestHeadersCore => Head.Metadata;

    protected override CancellationToken CancellationTokenCore
    {
        get
        {
            if (_cancel is null && Interlocked.CompareExchange(ref _cancel, new CancellationTokenSource(), null) is null && _isCancelled)
            {
                _cancel.Cancel();
            }

            return _cancel.Token;
        }
    }

    protected override Metadata ResponseTrailersCore => _trailers ??= [];

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override AuthContext AuthContextCore => throw new NotSupportedException("Who calls is found out by the certificate of the connection.");

    protected override IDictionary<object, object> UserStateCore => _state ??= [];

    /// <summary>
    /// Takes a piece of the body, and has the call answered when it was the last. False when the request is not a usual one; then it is in the call's spool.
    /// Only with a reference to <see cref="Memory"/>.
    /// </summary>
    public bool Take(ReadOnlySpan<byte> data, bool isLast)
    {
        if (IsRefused)
        {
            if (isLast)
            {
                Refuse(Errors.TooManyRequests());
            }

            return true;
        }

        if (isLast && !_isSpooled && IsWhole(data))
        {
            if (!Memory.TryHoldRequest(data.Length))
            {
                Refuse(Errors.TooManyRequests());
            }
            else if (TryBegin())
            {
                Head.Method!.Answer(data[PrefixBytes..], default, this);
            }

            return true;
        }

        _isSpooled = true;
        Memory.Body.Receive(data, isLast);
        if (!IsUsual(Memory.Body, isLast))
        {
            return false;
        }

        if (isLast && TryBegin())
        {
            _ = AnswerSpooledAsync();
        }

        return true;
    }

    /// <summary>A handler begins. False when the call has ended meanwhile, at its deadline.</summary>
    public bool TryBegin()
    {
        if (!Memory.TryShare())
        {
            return false;
        }

        _running.Begin();
        return true;
    }

    /// <summary>The method has answered.</summary>
    public void Answer(IMessage message)
    {
        if (TryEnd())
        {
            DirectAnswer.Send(_streams, _stream, _answer is null ? message : null, StatusCore, _trailers);
        }

        EndHandler();
    }

    /// <summary>The method has refused.</summary>
    public void End(RpcException refusal)
    {
        Refuse(refusal);
        EndHandler();
    }

    /// <summary>Has the answer sent.</summary>
    public void Flush() => _streams.Flush();

    /// <summary>The call is over for the client; false when it was before. Who is told so may answer it, and nobody else.</summary>
    public bool TryEnd()
    {
        _timer?.Dispose();
        return Interlocked.Exchange(ref _hasEnded, 1) == 0;
    }

    /// <summary>The client does not wait any more.</summary>
    public void Cancel()
    {
        TryEnd();
        _isCancelled = true;
        Interlocked.MemoryBarrier();
        _ = _cancel?.CancelAsync();
    }

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(responseHeaders.Count, 0);
        _answer = new DirectBody(_streams, _stream, hasBegun: true);
        _streams.SendHeaders(_stream, DirectAnswer.First, isLast: false);
        return Task.CompletedTask;
    }

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException("Calls are not passed on.");

    /// <summary>Not compressed, and with nothing behind it.</summary>
    private static bool IsWhole(ReadOnlySpan<byte> body) =>
        body.Length >= PrefixBytes && body[0] == 0 && body.Length == PrefixBytes + (long)BinaryPrimitives.ReadUInt32BigEndian(body[1..]);

    /// <summary>The same for what has come of a spooled request. gRPC reports what is wrong with any other.</summary>
    private bool IsUsual(RequestBody body, bool isLast)
    {
        try
        {
            if (_framedBytes == 0 && body.Length >= PrefixBytes)
            {
                _framedBytes = body.Peek(0)[0] == 0 ? GrpcRequestReader.FramedLengthOf(body) : long.MaxValue;
            }
        }
        catch (IOException)
        {
            // The handler finds the same when it reads the request.
            return false;
        }

        return body.Refusal is not null || (_framedBytes == 0
            ? !isLast
            : _framedBytes - PrefixBytes <= _maxMessageBytes && (isLast ? body.Length == _framedBytes : body.Length <= _framedBytes));
    }

    /// <summary>It runs on the connection's reader, which flushes, unless it has to wait for memory.</summary>
    private async Task AnswerSpooledAsync()
    {
        bool waits = false;
        try
        {
            ValueTask<byte[]> taking = Memory.Body.Refusal is { } refusal ? throw refusal : Memory.Body.TakeAsync((int)_framedBytes, CancellationToken);
            waits = !taking.IsCompleted;
            byte[] framed = await taking.ConfigureAwait(false);
            Head.Method!.Answer(framed.AsSpan(PrefixBytes), framed, this);
        }
        catch (Exception exception) when (exception is RpcException or OperationCanceledException)
        {
            End(exception as RpcException ?? Exceeded);
        }

        if (waits)
        {
            Flush();
        }
    }

    private void EndHandler()
    {
        Memory.EndWork();
        Memory.Dispose();
        _running.End();
    }

    private void Refuse(RpcException refusal)
    {
        if (!TryEnd())
        {
            return;
        }

        if (_answer is { HasBegun: true })
        {
            // The first headers have left, and must not come again.
            DirectAnswer.Send(_streams, _stream, message: null, refusal.Status, [.. _trailers ?? [], .. refusal.Trailers]);
        }
        else
        {
            DirectAnswer.Refuse(_streams, _stream, refusal, _trailers);
        }
    }

    /// <summary>The client is told at once, and whatever is still done for it has nobody to answer to.</summary>
    private void PassDeadline()
    {
        // The timer may fire a clock tick early, and clients report a reset before their deadline as Canceled.
        // A larger difference is a step of the wall clock.
        TimeSpan left = DeadlineCore - DateTime.UtcNow;
        if (left > TimeSpan.Zero && left < TimeSpan.FromMilliseconds(50))
        {
            _timer!.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
            return;
        }

        if (!TryEnd())
        {
            return;
        }

        if (_answer is null)
        {
            // The rest of the request, if there is any, is not wanted.
            DirectAnswer.Refuse(_streams, _stream, Exceeded, trailers: null);
            _streams.ResetAfterResponse(_stream, Http2Error.NoError);
        }
        else
        {
            _ = BreakOffAsync(Head.Method is DirectStream ? TimeSpan.Zero : ResetDelay);
        }

        _streams.Flush();
        Cancel();
    }

    /// <summary>
    /// A client that saw a half-sent answer end in order would take it for damaged. gRPC's Go client does so after a reset too, if that comes before it
    /// has noticed its own deadline.
    /// </summary>
    private async Task BreakOffAsync(TimeSpan delay)
    {
        await Pause.ForAsync(delay, CancellationToken.None).ConfigureAwait(false);
        _streams.ResetAfterResponse(_stream, Http2Error.Cancel);
        _streams.Flush();
    }
}
