using Google.Protobuf;
using Google.Protobuf.Collections;
using Veche.Api;
using Veche.Simulation.Clients;

namespace Veche.Simulation.Verdicts;

/// <summary>What each request of the API does, and what it answers.</summary>
internal sealed partial class ReferenceModel
{
    public const string CompactedText = "etcdserver: mvcc: required revision has been compacted";
    public const string FutureText = "etcdserver: mvcc: required revision is a future revision";

    private const long Now = long.MaxValue;

    /// <summary>The answer to a range by the state of a revision.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="revision">The revision of whoever answers.</param>
    public RangeResponse Range(RangeRequest request, long revision) => Range(request, revision, revision);

    /// <summary>The answer to a transaction that only reads, by the state of a revision.</summary>
    public TxnResponse ReadTransaction(TxnRequest request, long revision)
    {
        TxnResponse response = Run(Choose(request, revision), revision, revision);
        response.Header.Revision = revision;
        return response;
    }

    /// <summary>Why a range is refused at a revision, or null; as far as compactions by now tell.</summary>
    public string? Refusal(RangeRequest request, long revision) =>
        request.Revision > revision ? FutureText
        : request.Revision > 0 && request.Revision < Compacted ? CompactedText
        : null;

    private Expected Transact(TxnRequest request)
    {
        Chosen chosen = Choose(request, Now);

        // Of two refusals clients are told the one of a put.
        if ((RefusalOfPuts(chosen) ?? RefusalOfRanges(chosen)) is { } why)
        {
            return Refuse(why);
        }

        TxnResponse response = Run(chosen, Now, 0);
        response.Header.Revision = HeaderRevision;
        return Done(chosen.Holds, response);
    }

    /// <summary>A transaction with the branch that was taken, by the state before all of it; and those inside it, by their places.</summary>
    private sealed record Chosen(bool Holds, RepeatedField<RequestOp> Operations, Dictionary<int, Chosen>? Nested);

    private string? RefusalOfPuts(Chosen chosen)
    {
        for (int i = 0; i < chosen.Operations.Count; i++)
        {
            RequestOp operation = chosen.Operations[i];
            string? why = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestPut => RefusalOfKept(operation.RequestPut) ?? RefusalOfLease(operation.RequestPut),
                RequestOp.RequestOneofCase.RequestTxn => RefusalOfPuts(chosen.Nested![i]),
                _ => null,
            };
            if (why is not null)
            {
                return why;
            }
        }

        return null;
    }

    private string? RefusalOfRanges(Chosen chosen)
    {
        for (int i = 0; i < chosen.Operations.Count; i++)
        {
            RequestOp operation = chosen.Operations[i];
            string? why = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Refusal(operation.RequestRange, Revision),
                RequestOp.RequestOneofCase.RequestTxn => RefusalOfRanges(chosen.Nested![i]),
                _ => null,
            };
            if (why is not null)
            {
                return why;
            }
        }

        return null;
    }

    private Chosen Choose(TxnRequest request, long at)
    {
        bool holds = true;
        for (int i = 0; holds && i < request.Compare.Count; i++)
        {
            holds = Holds(request.Compare[i], at);
        }

        RepeatedField<RequestOp> operations = holds ? request.Success : request.Failure;
        Dictionary<int, Chosen>? nested = null;
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i].RequestCase == RequestOp.RequestOneofCase.RequestTxn)
            {
                (nested ??= []).Add(i, Choose(operations[i].RequestTxn, at));
            }
        }

        return new Chosen(holds, operations, nested);
    }

    private TxnResponse Run(Chosen chosen, long at, long header)
    {
        var response = new TxnResponse { Header = new ResponseHeader(), Succeeded = chosen.Holds };
        for (int i = 0; i < chosen.Operations.Count; i++)
        {
            RequestOp operation = chosen.Operations[i];
            response.Responses.Add(operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => new ResponseOp { ResponseRange = Range(operation.RequestRange, at, header == 0 ? HeaderRevision : header) },
                RequestOp.RequestOneofCase.RequestPut => new ResponseOp { ResponsePut = Put(operation.RequestPut) },
                RequestOp.RequestOneofCase.RequestDeleteRange => new ResponseOp { ResponseDeleteRange = Delete(operation.RequestDeleteRange) },
                _ => new ResponseOp { ResponseTxn = Run(chosen.Nested![i], at, header) },
            });
        }

        return response;
    }

    private PutResponse Put(PutRequest request)
    {
        int key = KeyNames.NumberOf(request.Key);
        Version before = Current(key);
        Write(key, request.IgnoreValue ? before.Value : ValueBytes.Read(request.Value), request.IgnoreLease ? before.Lease : request.Lease);
        return new PutResponse { Header = Header(), PrevKv = request.PrevKv && before.Value != 0 ? KeyValueOf(key, before, keysOnly: false) : null };
    }

    private DeleteRangeResponse Delete(DeleteRangeRequest request)
    {
        var response = new DeleteRangeResponse();
        (int first, int end) = KeysOf(request.Key, request.RangeEnd);
        for (int key = first; key < end; key++)
        {
            if (Current(key) is { Value: not 0 } before)
            {
                response.Deleted++;
                if (request.PrevKv)
                {
                    response.PrevKvs.Add(KeyValueOf(key, before, keysOnly: false));
                }

                Write(key, 0, 0);
            }
        }

        response.Header = Header();
        return response;
    }

    private RangeResponse Range(RangeRequest request, long now, long header)
    {
        long at = request.Revision > 0 ? request.Revision : now;
        (int first, int end) = KeysOf(request.Key, request.RangeEnd);
        var response = new RangeResponse { Header = new ResponseHeader { Revision = header } };
        List<Found> found = [];
        for (int key = first; key < end; key++)
        {
            if (Read(key, at) is { Value: not 0 } version)
            {
                response.Count++;
                if (!request.CountOnly && IsAskedFor(request, version))
                {
                    found.Add(new Found(key, version));
                }
            }
        }

        Sort(request, found);
        response.More = request.Limit > 0 && found.Count > request.Limit;
        int count = response.More ? (int)request.Limit : found.Count;
        for (int i = 0; i < count; i++)
        {
            response.Kvs.Add(KeyValueOf(found[i].Key, found[i].Version, request.KeysOnly));
        }

        return response;
    }

    private readonly record struct Found(int Key, Version Version);

    private static bool IsAskedFor(RangeRequest request, in Version version) =>
        (request.MinModRevision == 0 || version.Revision >= request.MinModRevision)
        && (request.MaxModRevision == 0 || version.Revision <= request.MaxModRevision)
        && (request.MinCreateRevision == 0 || version.Create >= request.MinCreateRevision)
        && (request.MaxCreateRevision == 0 || version.Create <= request.MaxCreateRevision);

    /// <summary>They come in the order of their keys; those that are equal stay in it, whichever way the others go.</summary>
    private static void Sort(RangeRequest request, List<Found> found)
    {
        bool descends = request.SortOrder == RangeRequest.Types.SortOrder.Descend;
        Comparison<Found>? order = request.SortTarget switch
        {
            RangeRequest.Types.SortTarget.Version => static (left, right) => left.Version.Number.CompareTo(right.Version.Number),
            RangeRequest.Types.SortTarget.Create => static (left, right) => left.Version.Create.CompareTo(right.Version.Create),
            RangeRequest.Types.SortTarget.Mod => static (left, right) => left.Version.Revision.CompareTo(right.Version.Revision),
            RangeRequest.Types.SortTarget.Value => static (left, right) => ValueBytes.Of(left.Version.Value).Span.SequenceCompareTo(ValueBytes.Of(right.Version.Value).Span),
            _ => null,
        };
        if (order is not null)
        {
            found.Sort((left, right) => (descends ? order(right, left) : order(left, right)) is var first && first != 0 ? first : left.Key.CompareTo(right.Key));
        }
        else if (descends)
        {
            found.Reverse();
        }
    }

    private bool Holds(Compare compare, long at)
    {
        if (compare.RangeEnd.IsEmpty)
        {
            return Holds(compare, Read(KeyNames.NumberOf(compare.Key), at));
        }

        bool isEmpty = true;
        (int first, int end) = KeysOf(compare.Key, compare.RangeEnd);
        for (int key = first; key < end; key++)
        {
            if (Read(key, at) is { Value: not 0 } version)
            {
                isEmpty = false;
                if (!Holds(compare, version))
                {
                    return false;
                }
            }
        }

        return !isEmpty || Holds(compare, default(Version));
    }

    private static bool Holds(Compare compare, Version version)
    {
        bool exists = version.Value != 0;
        if (!exists && compare.Target == Compare.Types.CompareTarget.Value)
        {
            return false;
        }

        int order = compare.Target switch
        {
            Compare.Types.CompareTarget.Value => ValueBytes.Of(version.Value).Span.SequenceCompareTo(compare.Value.Span),
            Compare.Types.CompareTarget.Create => version.Create.CompareTo(compare.CreateRevision),
            Compare.Types.CompareTarget.Mod => (exists ? version.Revision : 0).CompareTo(compare.ModRevision),
            Compare.Types.CompareTarget.Version => version.Number.CompareTo(compare.Version),
            _ => version.Lease.CompareTo(compare.Lease),
        };
        return compare.Result switch
        {
            Compare.Types.CompareResult.Equal => order == 0,
            Compare.Types.CompareResult.NotEqual => order != 0,
            Compare.Types.CompareResult.Greater => order > 0,
            _ => order < 0,
        };
    }

    private string? RefusalOfKept(PutRequest request) =>
        (request.IgnoreValue || request.IgnoreLease) && Current(KeyNames.NumberOf(request.Key)).Value == 0 ? "etcdserver: key not found" : null;

    private string? RefusalOfLease(PutRequest request) =>
        request.Lease != 0 && !_leases.ContainsKey(request.Lease) ? "etcdserver: requested lease not found" : null;

    /// <summary>The numbers of a range of keys, without its end.</summary>
    private static (int First, int End) KeysOf(ByteString key, ByteString end)
    {
        int first = KeyNames.FirstFrom(key);
        return (first, end.IsEmpty ? first + 1 : end.Length == 1 && end[0] == 0 ? KeyNames.Most : KeyNames.FirstFrom(end));
    }

    private static KeyValue KeyValueOf(int key, Version version, bool keysOnly) => new()
    {
        Key = KeyNames.Bytes(key),
        Value = keysOnly ? ByteString.Empty : ValueBytes.Of(version.Value),
        CreateRevision = version.Create,
        ModRevision = version.Revision,
        Version = version.Number,
        Lease = version.Lease,
    };

    private ResponseHeader Header() => new() { Revision = HeaderRevision };
}
