using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Watching;

/// <summary>
/// One client's watches, and what waits to be sent to it. That is bounded: a watch of a client that does not keep up reads from the cluster later what it
/// missed.
/// </summary>
/// <param name="shared">The bound that it shares with other streams. Default: none.</param>
internal sealed class ClientStream(QueueMemory? shared = null)
{
    private const long MostBytes = 8 << 20;
    private const int MostResponses = 16 << 10;

    /// <summary>What may wait while other streams have used up the shared memory.</summary>
    private const long MinBytes = 16 << 10;

    /// <summary>About what the objects of a response take.</summary>
    private const int ResponseOverheadBytes = 256;

    private readonly System.Threading.Lock _lock = new();
    private readonly Queue<(WatchResponse Response, long Bytes)> _waiting = new();
    private readonly Channel<byte> _signal = Channel.CreateBounded<byte>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private QueueMemory? _shared = shared;
    private long _bytes;

    /// <summary>Of the response that was taken last. It counts until the next is asked for.</summary>
    private long _sendingBytes;
    private bool _wasCrowdedOut;
    private volatile bool _awaitsTurn;
    private TaskCompletionSource? _room;

    /// <summary>By the numbers that the client knows them by. Guarded by the hub, as the next three are.</summary>
    public Dictionary<long, Watcher> Watchers { get; } = [];

    /// <summary>Those that have missed something.</summary>
    public List<Watcher> Behind { get; } = [];

    /// <summary>Grows whenever one of them is served by another watch at the cluster, or falls behind.</summary>
    public long Arrangement { get; set; }

    /// <summary>The client has asked for its progress when nobody could say.</summary>
    public bool AsksAgain { get; set; }

    public long NextId { get; set; }

    /// <summary>How many of its watches the hub has counted.</summary>
    public int Counted { get; set; }

    /// <summary>Why the proxy ends the stream; null while it does not.</summary>
    public Status? Ended { get; private set; }

    /// <summary>A client may go by the order of the answers to tell its watches apart, so the next request waits for this.</summary>
    public TaskCompletionSource Answered { get; set; } = new();

    public ChannelReader<byte> Signal => _signal.Reader;

    private long HeldBytes => _bytes + _sendingBytes + ((long)_waiting.Count * ResponseOverheadBytes);

    /// <summary>It holds memory that other streams lack.</summary>
    public bool CrowdsOutOthers => _shared is { IsUsedUp: true } && HeldBytes > MinBytes;

    /// <summary>
    /// Whether the watches that have missed events may fetch them now. If not, <see cref="Signal"/> tells when. The sender must go on meanwhile: its own queue
    /// may hold the memory that it waits for.
    /// </summary>
    public bool MayResume(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _wasCrowdedOut, false) && !_awaitsTurn && _shared is { } memory)
        {
            _ = AwaitTurnAsync(memory, cancellationToken);
        }

        return !_awaitsTurn;
    }

    /// <summary>What has to be told in any case, and is small.</summary>
    public void Post(WatchResponse response) => Post(response, response.CalculateSize(), always: true);

    /// <summary>Events. False when too much waits already.</summary>
    public bool TryPost(WatchResponse response, long bytes) => Post(response, bytes, always: false);

    public bool TryTake([NotNullWhen(true)] out WatchResponse? response, out bool isLast)
    {
        lock (_lock)
        {
            bool taken = _waiting.TryDequeue(out (WatchResponse Response, long Bytes) next);
            _bytes -= next.Bytes;
            _shared?.Add(-_sendingBytes);
            _sendingBytes = taken ? next.Bytes + ResponseOverheadBytes : 0;
            response = next.Response;
            isLast = _waiting.Count == 0;
            if (isLast)
            {
                _room?.TrySetResult();
                _room = null;
            }

            return taken;
        }
    }

    /// <summary>A client that asks for more and more without reading the answers has to wait.</summary>
    public Task WaitForRoomAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            return _waiting.Count < MostResponses
                ? Task.CompletedTask
                : (_room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task.WaitAsync(cancellationToken);
        }
    }

    public void End(Status status)
    {
        Ended ??= status;
        Answered.TrySetResult();
        Wake();
    }

    /// <summary>Nothing more is sent, so what waits no longer counts against other streams.</summary>
    public void ReleaseShared()
    {
        lock (_lock)
        {
            _shared?.Add(-HeldBytes);
            _shared = null;
        }
    }

    public void Wake() => _signal.Writer.TryWrite(0);

    private async Task AwaitTurnAsync(QueueMemory memory, CancellationToken cancellationToken)
    {
        _awaitsTurn = true;
        await memory.WaitForTurnAsync(cancellationToken).ConfigureAwait(false);
        _awaitsTurn = false;
        Wake();
    }

    private bool Post(WatchResponse response, long bytes, bool always)
    {
        lock (_lock)
        {
            bool isCrowdedOut = _shared is { IsUsedUp: true } && HeldBytes + bytes > MinBytes;
            bool isFull = _waiting.Count > 0 && (_bytes + bytes > MostBytes || _waiting.Count >= MostResponses);
            if (!always && (isCrowdedOut || isFull))
            {
                _wasCrowdedOut |= isCrowdedOut;
                Wake();
                return false;
            }

            _waiting.Enqueue((response, bytes));
            _bytes += bytes;
            _shared?.Add(bytes + ResponseOverheadBytes);
        }

        Wake();
        return true;
    }
}
