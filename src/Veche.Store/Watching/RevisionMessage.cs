using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>
/// A <see cref="WatchResponse"/> with a large revision, made piece by piece from one state. The events are read twice, first for their length. Encoded
/// messages that follow each other are one message with all their events.
/// </summary>
internal sealed class RevisionMessage : IAnswerMessage
{
    private const int PageBytes = 512 << 10;

    /// <summary>What gRPC can send, less the header.</summary>
    private const long MaxEventBytes = int.MaxValue - 1024;

    private readonly OpenState _state;
    private readonly Watcher _watcher;
    private readonly WatchResponse _head;
    private Revision _next;
    private long _eventBytes;

    private RevisionMessage(OpenState state, Watcher watcher, long revision)
    {
        _state = state;
        _watcher = watcher;
        _head = new WatchResponse { Header = new ResponseHeader { Revision = revision }, WatchId = watcher.Id };
        _next = new Revision(revision, 0);
    }

    public ResponseHeader Header => _head.Header;

    public long Events { get; private set; }

    /// <summary>What <see cref="ReadWhole"/> takes.</summary>
    public long WholeBytes { get; private set; }

    /// <summary>The most that one <see cref="WriteNext"/> writes.</summary>
    public int MaxPieceBytes { get; private set; }

    /// <summary>The message, which then owns the state; null when it would be too long for gRPC, or take more than so many bytes as a whole.</summary>
    public static RevisionMessage? TryOpen(OpenState state, Watcher watcher, long revision, long maxWholeBytes)
    {
        var message = new RevisionMessage(state, watcher, revision);
        bool Fits() => message._eventBytes <= MaxEventBytes && message.WholeBytes <= maxWholeBytes;
        for (Revision next = message._next; next.Main == revision && Fits();)
        {
            WatchResponse page = message.ReadPage(ref next);
            int bytes = page.CalculateSize();
            message._eventBytes += bytes;
            message.MaxPieceBytes = Math.Max(message.MaxPieceBytes, bytes);
            message.Events += page.Events.Count;
            message.WholeBytes += bytes + page.Events.Sum(static one => (one.PrevKv is null ? 1 : 2) * AnswerBudget.OverheadBytes);
        }

        return Fits() ? message : null;
    }

    /// <summary>For a caller that cannot send pieces. In place of <see cref="WriteNext"/>.</summary>
    public WatchResponse ReadWhole()
    {
        while (_next.Main == Header.Revision)
        {
            _head.Events.AddRange(ReadPage(ref _next).Events);
        }

        return _head;
    }

    public long Measure() => _head.CalculateSize() + _eventBytes;

    public bool WriteNext(IBufferWriter<byte> into, int maxBytes)
    {
        if (_next.Sub == 0)
        {
            _head.WriteTo(into);
        }

        ReadPage(ref _next).WriteTo(into);
        return _next.Main == Header.Revision;
    }

    public void Dispose() => _state.Dispose();

    private WatchResponse ReadPage(ref Revision next)
    {
        var page = new EventPage(_watcher, int.MaxValue, PageBytes);
        next = page.Fill(_state, next, next.Main);
        return new WatchResponse { Events = { page.Events } };
    }
}
