using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Mvcc;

namespace Veche.Store.Auth;

/// <summary>What permissions a request needs, all of it, nested transactions and branches that are not taken included. Each answers null when the caller has them.</summary>
internal static class RequestPermissions
{
    /// <summary>With more forbidden ranges than this, a lease is searched from key to key, and not range by range.</summary>
    private const int MaxRangesSearched = 4;

    /// <summary>The keys of a range that hang on a lease, in order.</summary>
    public delegate IEnumerable<ByteString> AttachedKeys(long lease, KeyRange range);

    public static StoreError? Check(AuthView auth, Command command, AttachedKeys attached) => !auth.IsEnabled ? null : command.BodyCase switch
    {
        Command.BodyOneofCase.Put => Check(auth, command.Caller, command.Put, attached),
        Command.BodyOneofCase.DeleteRange => Check(auth, command.Caller, command.DeleteRange),
        Command.BodyOneofCase.Txn => Check(auth, command.Caller, command.Txn, attached),
        Command.BodyOneofCase.LeaseGrant => auth.CheckKnown(command.Caller),
        Command.BodyOneofCase.LeaseRevoke => auth.CheckKnown(command.Caller) ?? CheckAttached(auth, command.Caller, command.LeaseRevoke.ID, attached),

        Command.BodyOneofCase.Session => auth.CheckKnown(command.Caller),
        Command.BodyOneofCase.Auth when command.Auth.BodyCase == AuthCommand.BodyOneofCase.IssueToken => null,

        // What members say of themselves; no client can ask for it.
        Command.BodyOneofCase.LeaseCheckpoint or Command.BodyOneofCase.Member or Command.BodyOneofCase.MemberUpdate or Command.BodyOneofCase.StateHash => null,

        // Compaction, alarms, users and roles, and whatever is forgotten above: the cluster itself says that it is the cluster.
        _ => auth.CheckAdministrator(command.Caller),
    };

    public static StoreError? Check(AuthView auth, Caller? caller, RangeRequest request) => auth.CheckRead(caller, request.Key, request.RangeEnd);

    public static StoreError? Check(AuthView auth, Caller? caller, TxnRequest request, AttachedKeys attached)
    {
        // One that does nothing is for nobody either.
        if (auth.CheckKnown(caller) is { } unknown)
        {
            return unknown;
        }

        foreach (Compare compare in request.Compare)
        {
            if (auth.CheckRead(caller, compare.Key, compare.RangeEnd) is { } denied)
            {
                return denied;
            }
        }

        foreach (RequestOp operation in request.Success.Concat(request.Failure))
        {
            StoreError? denied = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Check(auth, caller, operation.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Check(auth, caller, operation.RequestPut, attached),
                RequestOp.RequestOneofCase.RequestDeleteRange => Check(auth, caller, operation.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => Check(auth, caller, operation.RequestTxn, attached),
                _ => null,
            };
            if (denied is not null)
            {
                return denied;
            }
        }

        return null;
    }

    /// <summary>Who may not write a key must not end it through its lease, nor make another key hang on what others may end.</summary>
    public static StoreError? CheckAttached(AuthView auth, Caller? caller, long lease, AttachedKeys attached)
    {
        if (lease == 0 || auth.CheckAdministrator(caller) is null)
        {
            return null;
        }

        return FirstAttached(auth.Forbidden(caller, write: true), lease, attached) is { } key ? auth.CheckWrite(caller, key, ByteString.Empty) : null;
    }

    /// <summary>That a lease is there is only told to those who may read its keys.</summary>
    public static StoreError? CheckVisible(AuthView auth, Caller? caller, long lease, AttachedKeys attached)
    {
        if (auth.CheckAdministrator(caller) is null)
        {
            return null;
        }

        return FirstAttached(auth.Forbidden(caller, write: false), lease, attached) is { } key ? auth.CheckRead(caller, key, ByteString.Empty) : null;
    }

    /// <summary>The first key of a lease in one of some ranges. It takes one seek for each range at most, however many keys the lease has.</summary>
    private static ByteString? FirstAttached(IReadOnlyList<KeyRange> ranges, long lease, AttachedKeys attached)
    {
        if (ranges.Count <= MaxRangesSearched)
        {
            return ranges.SelectMany(range => attached(lease, range)).FirstOrDefault();
        }

        ByteString? next = ByteString.Empty;
        foreach (KeyRange range in ranges)
        {
            if (next.Span.SequenceCompareTo(range.Key.Span) < 0)
            {
                next = attached(lease, KeyRange.All.From(range.Key)).FirstOrDefault();
            }

            if (next is null || range.IsBeforeEnd(next.Span))
            {
                return next;
            }
        }

        return null;
    }

    private static StoreError? Check(AuthView auth, Caller? caller, PutRequest request, AttachedKeys attached) =>
        auth.CheckWrite(caller, request.Key, ByteString.Empty)
        ?? CheckAttached(auth, caller, request.Lease, attached)
        ?? (request.PrevKv ? auth.CheckRead(caller, request.Key, ByteString.Empty) : null);

    private static StoreError? Check(AuthView auth, Caller? caller, DeleteRangeRequest request) =>
        auth.CheckWrite(caller, request.Key, request.RangeEnd) ?? (request.PrevKv ? auth.CheckRead(caller, request.Key, request.RangeEnd) : null);
}
