using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>
/// The answer to a transaction that only reads, a <see cref="TxnResponse"/>, made piece by piece: all of the one state it was opened on. Each range is
/// walked over twice, as in <see cref="RangeMessage"/>, and what comes between the ranges is a few bytes.
/// It keeps no key-values between its pieces. Not for several threads at once.
/// </summary>
internal sealed class TransactionMessage : IAnswerMessage
{
    private const uint ResponsesTag = (3 << 3) | 2;
    private const uint RangeTag = (1 << 3) | 2;
    private const uint NestedTag = (4 << 3) | 2;

    private readonly Transaction _transaction;
    private readonly CommittedKeyValues _source;
    private readonly IEngineView _view;
    private readonly ReadCaches _caches;
    private readonly Queue<Piece> _pieces = new();
    private readonly long _maxAnswerBytes;

    internal TransactionMessage(Transaction transaction, CommittedKeyValues source, IEngineView view, ReadCaches caches, long maxAnswerBytes)
    {
        _maxAnswerBytes = maxAnswerBytes;
        _transaction = transaction;
        _source = source;
        _view = view;
        _caches = caches;
        Header = new ResponseHeader { Revision = source.Revision };
    }

    /// <inheritdoc/>
    public ResponseHeader Header { get; }

    /// <summary>It has a sorted range, so each of its steps may hold as much as the largest answer.</summary>
    internal bool MakesWholeRanges => _transaction.Sorts();

    /// <inheritdoc/>
    public long Measure()
    {
        (List<Piece> pieces, long length) = Measure(_transaction, Header);
        pieces.ForEach(_pieces.Enqueue);
        return length;
    }

    /// <inheritdoc/>
    public bool WriteNext(IBufferWriter<byte> into, int maxBytes)
    {
        for (long written = 0; written < maxBytes && _pieces.TryPeek(out Piece piece);)
        {
            if (piece.Range is { } range)
            {
                if (range.WriteWindow(into, maxBytes))
                {
                    return true;
                }

                written += range.BytesWritten;
                range.Dispose();
            }
            else
            {
                byte[] bytes = piece.Bytes ?? RunWhole(piece.Request!).ToByteArray();
                into.Write(bytes);
                written += bytes.Length;
            }

            _pieces.Dequeue();
        }

        return _pieces.Count > 0;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        while (_pieces.TryDequeue(out Piece piece))
        {
            piece.Range?.Dispose();
        }

        _view.Dispose();
    }

    private (List<Piece> Pieces, long Length) Measure(Transaction transaction, ResponseHeader header)
    {
        List<Piece> pieces = [];
        long length = 0;

        void Add(byte[] bytes)
        {
            pieces.Add(new Piece(bytes));
            length += bytes.Length;
        }

        Add(new TxnResponse { Header = header, Succeeded = transaction.Succeeded }.ToByteArray());
        for (int i = 0; i < transaction.Operations.Count; i++)
        {
            RequestOp operation = transaction.Operations[i];
            bool isRange = operation.RequestCase == RequestOp.RequestOneofCase.RequestRange;

            // etcd: only the outermost answer knows the revision.
            (List<Piece> content, long contentLength) = isRange
                ? Measure(operation.RequestRange)
                : Measure(transaction.NestedAt(i), new ResponseHeader());
            byte[] prefix = Prefix(isRange ? RangeTag : NestedTag, contentLength);
            Add(Prefix(ResponsesTag, prefix.Length + contentLength));
            Add(prefix);
            pieces.AddRange(content);
            length += contentLength;
        }

        return (pieces, length);
    }

    /// <summary>
    /// What is not in the order of keys has to be made as a whole: once to know its length, and anew when it is its turn, so that only one is in memory.
    /// </summary>
    private (List<Piece> Pieces, long Length) Measure(RangeRequest request)
    {
        if (!RangeQuery.IsInOrder(request))
        {
            return ([new Piece(null, request)], RunWhole(request).CalculateSize());
        }

        var range = new RangeMessage(request, _source, _view, _caches, ownsView: false) { MaxBeginningBytes = 0 };
        return ([new Piece(null, Range: range)], range.Measure());
    }

    /// <exception cref="StoreException">The answer is too large.</exception>
    private RangeResponse RunWhole(RangeRequest request)
    {
        var budget = new AnswerBudget(_maxAnswerBytes);
        RangeResponse response = RangeQuery.Run(request, _source, budget);
        return budget.IsExceeded ? throw new StoreException(StoreErrors.AnswerTooLarge(_maxAnswerBytes)) : response;
    }

    /// <summary>The beginning of a field that holds a message: its tag and its length.</summary>
    private static byte[] Prefix(uint tag, long length)
    {
        byte[] prefix = new byte[CodedOutputStream.ComputeUInt32Size(tag) + CodedOutputStream.ComputeInt64Size(length)];
        using var output = new CodedOutputStream(prefix);
        output.WriteUInt32(tag);
        output.WriteInt64(length);
        output.Flush();
        return prefix;
    }

    /// <summary>Bytes that are there, a range that is read as it is written, or one that is made when it is its turn.</summary>
    private readonly record struct Piece(byte[]? Bytes, RangeRequest? Request = null, RangeMessage? Range = null);
}
