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
    private const int PieceBytes = 60 << 10;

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
            long before = message._eventBytes;
            next = message.ReadPiece(next, message.Count, onlyMeasures: true);
            message.MaxPieceBytes = Math.Max(message.MaxPieceBytes, (int)(message._eventBytes - before));
        }

        return Fits() ? message : null;
    }

    /// <summary>For a caller that cannot send pieces. In place of <see cref="WriteNext"/>.</summary>
    public WatchResponse ReadWhole()
    {
        var piece = new ArrayBufferWriter<byte>();
        var whole = new WatchResponse(_head);
        while (_next.Main == Header.Revision)
        {
            piece.ResetWrittenCount();
            _next = ReadPiece(_next, found => found.WriteTo(piece));
            whole.MergeFrom(piece.WrittenSpan);
        }

        return whole;
    }

    public long Measure() => _head.CalculateSize() + _eventBytes;

    public bool WriteNext(IBufferWriter<byte> into, int maxBytes)
    {
        if (_next.Sub == 0)
        {
            _head.WriteTo(into);
        }

        _next = ReadPiece(_next, found => found.WriteTo(into));
        return _next.Main == Header.Revision;
    }

    public void Dispose() => _state.Dispose();

    private void Count(EncodedEvent found)
    {
        Events++;
        _eventBytes += found.Length;
        WholeBytes += found.Length + (found.KeyValues * AnswerBudget.OverheadBytes);
    }

    /// <summary>Returns where the next piece begins.</summary>
    private Revision ReadPiece(Revision next, Action<EncodedEvent> visit, bool onlyMeasures = false)
    {
        long revision = next.Main;
        var range = new KeyRange(_watcher.Key, _watcher.RangeEnd);
        using PreviousValues? previous = _watcher.WantsPrevious ? new(_state, range) : null;
        int bytes = 0;
        bool Take(Revision at, bool isDeletion, ReadOnlySpan<byte> keyValue)
        {
            if (bytes >= PieceBytes)
            {
                return false;
            }

            if (_watcher.Wants(isDeletion ? Event.Types.EventType.Delete : Event.Types.EventType.Put))
            {
                var fields = new KeyValueFields(keyValue);
                IndexedVersion before = previous?.MayHave(at, fields.CreateRevision) == true ? previous.Find(at, fields.Key) : default;
                int unreadBytes = onlyMeasures ? before.Length : 0;
                var found = new EncodedEvent(
                    keyValue, isDeletion ? revision : 0, previous is null || unreadBytes > 0 ? default : previous.Read(before), unreadBytes);
                bytes += found.Length;
                visit(found);
            }

            return true;
        }

        while (bytes < PieceBytes && next.Main == revision)
        {
            next = ChangeScan.Run(_state, range, next, new Revision(revision + 1, 0), Take);
        }

        return next;
    }
}
