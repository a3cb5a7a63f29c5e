using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Veche.Server.Admission;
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

    private readonly ConnectionContext _connection;
    private readonly ClientStreams _streams;
    private readonly ClientStream _stream;
    private readonly RunningCalls _running;
    private readonly Timer? _timer;
    private readonly int _maxMessageBytes;
    private byte[]? _body;
    private int _bodyBytes;
    private Metadata? _trailers;
    private Dictionary<object, object>? _state;
    private CancellationTokenSource? _cancel;
    private DirectBody? _answer;
    private volatile bool _isCancelled;
    private bool _hasAskedForMemory;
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

    /// <summary>What has come of the body, where it did not come in one piece, or has to be read by somebody else.</summary>
    public ReadOnlySpan<byte> Body => _body is null ? default : _body.AsSpan(0, _bodyBytes);

    /// <summary>The member is overloaded. The body is dropped as it comes.</summary>
    public bool IsRefused { get; }

    /// <summary>The connection's share of the member; null where nobody counts.</summary>
    public ClientShare? Client { get; }

    public CallMemory Memory => _stream.Memory;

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

    private int WindowBytes => Memory.Connection.Budget.WindowBytes;

    /// <summary>The length of the message that begins so, with its prefix.</summary>
    public static long FramedLengthOf(ReadOnlySequence<byte> start)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        start.Slice(0, PrefixBytes).CopyTo(prefix);
        return PrefixBytes + (long)LengthOf(prefix);
    }

    /// <summary>Takes a piece of the body, and has the call answered when it was the last. False when it is not a usual one; then nothing has happened.</summary>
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

        Memory.Arrived(data.Length, isLast);
        ReadOnlySpan<byte> all = _body is null && isLast ? data : Keep(data);
        if (isLast ? IsWhole(all) && Head.Method!.TryAnswer(all[PrefixBytes..], _body, this) : all.Length < PrefixBytes || IsPlain(all))
        {
            if (!isLast && !_hasAskedForMemory && all.Length >= WindowBytes / 2 && Memory.TryShare())
            {
                _hasAskedForMemory = true;
                _ = ReserveAsync(PrefixBytes + LengthOf(all));
            }

            return true;
        }

        if (_body is null)
        {
            Keep(data);
        }

        return false;
    }

    /// <summary>The memory that the request takes once <see cref="Take"/> has had this piece.</summary>
    public int BufferBytesWith(ReadOnlySpan<byte> data, bool isLast) => _body is null && isLast ? data.Length : CapacityWith(data);

    /// <summary>A handler begins. False when the call has ended meanwhile, at its deadline.</summary>
    public bool TryBegin()
    {
        if (!Memory.TryShare())
        {
            return false;
        }

        _body = null;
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

    private static uint LengthOf(ReadOnlySpan<byte> body) => BinaryPrimitives.ReadUInt32BigEndian(body[1..]);

    /// <summary>Not compressed, within the limit, and with nothing behind it.</summary>
    private bool IsPlain(ReadOnlySpan<byte> body) => body[0] == 0 && LengthOf(body) <= _maxMessageBytes && body.Length <= PrefixBytes + LengthOf(body);

    /// <summary>Memory follows what has come: five bytes can announce more than a mebibyte.</summary>
    private int CapacityWith(ReadOnlySpan<byte> data)
    {
        int needed = Body.Length + data.Length;
        if (needed <= _body?.Length)
        {
            return _body.Length;
        }

        ReadOnlySpan<byte> start = Body.IsEmpty ? data : Body;
        int announced = start.Length >= PrefixBytes && IsPlain(start) ? PrefixBytes + (int)LengthOf(start) : 0;
        long allowed = Math.Max(Memory.ReservedRequestBytes, Math.Min((Body.IsEmpty ? 4 : 8) * needed, needed > WindowBytes ? ushort.MaxValue : WindowBytes));
        return (int)Math.Max(needed, Math.Min(announced, allowed));
    }

    /// <summary>The client gets the window for the rest of its request when there is memory for it.</summary>
    private async Task ReserveAsync(long bytes)
    {
        using CallMemory memory = Memory;
        Task reserved = memory.ReserveRequestAsync(bytes, CancellationToken);
        await reserved.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (reserved.IsCompletedSuccessfully)
        {
            _streams.OpenWindow(_stream, bytes + WindowBytes);
        }
    }

    private void EndHandler()
    {
        Memory.Dispose();
        _running.End();
    }

    private bool IsWhole(ReadOnlySpan<byte> body) =>
        body.Length >= PrefixBytes && IsPlain(body) && body.Length == PrefixBytes + LengthOf(body) && (Head.BodyBytes < 0 || Head.BodyBytes == body.Length);

    private ReadOnlySpan<byte> Keep(ReadOnlySpan<byte> data)
    {
        int capacity = CapacityWith(data);
        if (capacity != _body?.Length)
        {
            byte[] larger = GC.AllocateUninitializedArray<byte>(capacity);
            Body.CopyTo(larger);
            _body = larger;
        }

        data.CopyTo(_body.AsSpan(_bodyBytes));
        _bodyBytes += data.Length;
        return Body;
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
            // An answer that is half sent is broken off: a client that saw it end in order would take it for damaged.
            _streams.ResetAfterResponse(_stream, Http2Error.Cancel);
        }

        _streams.Flush();
        Cancel();
    }
}
