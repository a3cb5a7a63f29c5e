using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Replica;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>
/// The answer to a write that was too large to be made while the write was applied. It is read afterwards, piece by piece, from a view of the state right after
/// the write. So no answer is lost for its size, and none takes memory while it waits. Not for several threads at once.
/// </summary>
/// <param name="command">A put, a deletion or a transaction.</param>
/// <param name="state">The view, which this owns.</param>
/// <param name="before">The revision before the write.</param>
internal sealed class LateAnswer(Command command, OpenState state, long before) : IAnswerMessage, IHeldResult
{
    private readonly Dictionary<IMessage, KeyValues> _lists = new(ReferenceEqualityComparer.Instance);
    private HalfWritten _now = new(state.KeyValues(), before, []);
    private IEnumerator<Action<IBufferWriter<byte>>>? _pieces;
    private int _isDisposed;

    public ResponseHeader Header { get; } = new() { Revision = state.Revision };

    /// <summary>The answer without its key-values. The first use reads the store.</summary>
    public IMessage Outline => field ??= command switch
    {
        { Put: { } put } => Describe(put, Header),
        { DeleteRange: { } deletion } => Describe(deletion, Header),
        _ => Describe(Transaction.Choose(command.Txn, _now), Header),
    };

    /// <summary>The key-values that a field of a part of the <see cref="Outline"/> lacks; null when there are none.</summary>
    public IEnumerable<KeyValue>? KeyValuesOf(IMessage part, int field) =>
        _lists.TryGetValue(part, out KeyValues? list) && list.Field == field ? list.Pages.SelectMany(list.Resolve) : null;

    public long Measure() => LengthOf(Outline);

    /// <summary>Writes a page of key-values, or the few bytes between two lists of them.</summary>
    public bool WriteNext(IBufferWriter<byte> into, int maxBytes)
    {
        _pieces ??= PiecesOf(Outline).GetEnumerator();
        bool hasPiece = _pieces.MoveNext();
        if (hasPiece)
        {
            _pieces.Current(into);
        }

        return hasPiece;
    }

    /// <summary>For a caller that has the memory for all of it.</summary>
    public T ReadWhole<T>()
        where T : IMessage<T>, new()
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (Action<IBufferWriter<byte>> piece in PiecesOf(Outline))
        {
            piece(bytes);
        }

        var whole = new T();
        whole.MergeFrom(bytes.WrittenSpan);
        return whole;
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            state.Dispose();
        }
    }

    private static (int Field, IMessage Part) PartOf(ResponseOp operation) =>
        ((int)operation.ResponseCase, operation.ResponseRange ?? operation.ResponsePut ?? operation.ResponseDeleteRange ?? (IMessage)operation.ResponseTxn);

    private static TxnResponse HeadOf(TxnResponse transaction) => new() { Header = transaction.Header, Succeeded = transaction.Succeeded };

    private static long FieldLength(long bytes) => 1 + CodedOutputStream.ComputeInt64Size(bytes) + bytes;

    private static void BeginField(IBufferWriter<byte> into, int field, long bytes)
    {
        Span<byte> rest = into.GetSpan(FieldWriter.MaxNumberBytes)[..FieldWriter.MaxNumberBytes];
        FieldWriter.WriteLength(ref rest, field, checked((int)bytes));
        into.Advance(FieldWriter.MaxNumberBytes - rest.Length);
    }

    private TxnResponse Describe(Transaction transaction, ResponseHeader header)
    {
        var response = new TxnResponse { Header = header, Succeeded = transaction.Succeeded };
        for (int i = 0; i < transaction.Operations.Count; i++)
        {
            // etcd: a nested transaction's own header has no revision.
            ResponseOp? answer = transaction.Operations[i] switch
            {
                { RequestRange: { } range } => new() { ResponseRange = Describe(range) },
                { RequestPut: { } put } => new() { ResponsePut = Describe(put, new ResponseHeader()) },
                { RequestDeleteRange: { } deletion } => new() { ResponseDeleteRange = Describe(deletion, new ResponseHeader()) },
                { RequestTxn: not null } => new() { ResponseTxn = Describe(transaction.NestedAt(i), new ResponseHeader()) },
                _ => null,
            };
            response.Responses.Add(answer is null ? [] : [answer]);
        }

        return response;
    }

    private RangeResponse Describe(RangeRequest request)
    {
        var response = new RangeResponse
        {
            Header = new ResponseHeader { Revision = _now.Revision },
            Count = _now.Count(new KeyRange(request.Key, request.RangeEnd), RangeQuery.RevisionOf(request, _now)),
        };
        response.More = !request.CountOnly && AddList(response, RangeResponse.KvsFieldNumber, request);
        return response;
    }

    private PutResponse Describe(PutRequest request, ResponseHeader header)
    {
        var response = new PutResponse { Header = header };
        if (request.PrevKv)
        {
            AddList(response, PutResponse.PrevKvFieldNumber, new RangeRequest { Key = request.Key });
        }

        _now = _now.With(new RequestOp { RequestPut = request });
        header.Revision = _now.Revision;
        return response;
    }

    private DeleteRangeResponse Describe(DeleteRangeRequest request, ResponseHeader header)
    {
        var response = new DeleteRangeResponse { Header = header, Deleted = _now.Count(new KeyRange(request.Key, request.RangeEnd), _now.Revision) };
        if (request.PrevKv)
        {
            AddList(response, DeleteRangeResponse.PrevKvsFieldNumber, new RangeRequest { Key = request.Key, RangeEnd = request.RangeEnd });
        }

        _now = response.Deleted > 0 ? _now.With(new RequestOp { RequestDeleteRange = request }) : _now;
        header.Revision = _now.Revision;
        return response;
    }

    /// <summary>Notes where the key-values of a part come from. Returns whether there are more than the request's limit.</summary>
    private bool AddList(IMessage part, int field, RangeRequest request)
    {
        long limit = Math.Min(RangeQuery.LimitOf(request), long.MaxValue - 1);
        long count = 0;
        long bytes = 0;
        foreach (CurrentRecord result in RangePages.Read(request, _now, limit + 1).SelectMany(static page => page))
        {
            bytes += ++count <= limit ? FieldLength(result.FullLength) : 0;
        }

        if (count > 0)
        {
            _lists[part] = new KeyValues(field, bytes, RangePages.Read(request, _now, limit), _now);
        }

        return count > limit;
    }

    private long LengthOf(IMessage part) => part is TxnResponse transaction
        ? HeadOf(transaction).CalculateSize() + transaction.Responses.Sum(operation => FieldLength(FieldLength(LengthOf(PartOf(operation).Part))))
        : part.CalculateSize() + (_lists.GetValueOrDefault(part)?.Bytes ?? 0);

    /// <summary>Protobuf allows the fields of a message in any order, so a part's key-values follow its outline.</summary>
    private IEnumerable<Action<IBufferWriter<byte>>> PiecesOf(IMessage part)
    {
        yield return (part is TxnResponse head ? HeadOf(head) : part).WriteTo;
        foreach ((int field, IMessage inner) in (part as TxnResponse)?.Responses.Select(PartOf) ?? [])
        {
            yield return into =>
            {
                long bytes = LengthOf(inner);
                BeginField(into, TxnResponse.ResponsesFieldNumber, FieldLength(bytes));
                BeginField(into, field, bytes);
            };
            foreach (Action<IBufferWriter<byte>> piece in PiecesOf(inner))
            {
                yield return piece;
            }
        }

        KeyValues? list = _lists.GetValueOrDefault(part);
        foreach (List<CurrentRecord> page in list?.Pages ?? [])
        {
            yield return into => list!.Write(page, into);
        }
    }

    private sealed record KeyValues(int Field, long Bytes, IEnumerable<List<CurrentRecord>> Pages, IKeyValues Source)
    {
        public IEnumerable<KeyValue> Resolve(List<CurrentRecord> page) =>
            page.Select(result => result.Reference is null ? result.Kv! : UsualMessages.ParseKeyValue(Source.Resolve(result.Reference)));

        public void Write(List<CurrentRecord> page, IBufferWriter<byte> into)
        {
            foreach (KeyValue found in Resolve(page))
            {
                BeginField(into, Field, found.CalculateSize());
                found.WriteTo(into);
            }

            page.Clear();
            page.TrimExcess();
        }
    }
}
