using Veche.Api;

namespace Veche.Client;

/// <summary>An operation of a transaction. Immutable.</summary>
public sealed class Operation
{
    private Operation(RequestOp request) => Request = request;

    internal RequestOp Request { get; }

    /// <summary>Writes a key. Without a lease, the key is detached from the one it had.</summary>
    public static Operation Put(Bytes key, Bytes value, VecheLease? lease = null) =>
        new(new RequestOp { RequestPut = new PutRequest { Key = key.Raw, Value = value.Raw, Lease = lease?.Id ?? 0 } });

    /// <summary>Changes the value of a key and keeps its lease. The transaction is rejected if the key does not exist.</summary>
    public static Operation SetValue(Bytes key, Bytes value) =>
        new(new RequestOp { RequestPut = new PutRequest { Key = key.Raw, Value = value.Raw, IgnoreLease = true } });

    /// <summary>Attaches a key to a lease, or with 0 detaches it, and keeps its value. The transaction is rejected if the key does not exist.</summary>
    public static Operation SetLease(Bytes key, long leaseId) =>
        new(new RequestOp { RequestPut = new PutRequest { Key = key.Raw, Lease = leaseId, IgnoreValue = true } });

    /// <summary>Deletes keys.</summary>
    public static Operation Delete(KeyRange range) =>
        new(new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = range.Start.Raw, RangeEnd = range.End.Raw } });

    /// <summary>Reads keys.</summary>
    public static Operation Read(KeyRange range) => Read(range, new RangeOptions());

    /// <summary>Reads keys with a limit, an order or filters.</summary>
    public static Operation Read(KeyRange range, RangeOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new Operation(new RequestOp { RequestRange = options.ToRequest(range) });
    }

    /// <summary>Runs a copy of another transaction as part of this one. Its conditions see the state from before the outermost transaction.</summary>
    public static Operation Nested(Transaction transaction)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return new Operation(new RequestOp { RequestTxn = transaction.Request.Clone() });
    }

    /// <summary>The same put, attached to the lease with this ID.</summary>
    /// <exception cref="InvalidOperationException">This operation is not a put.</exception>
    public Operation WithLease(long leaseId)
    {
        RequestOp copy = Request.Clone();
        PutRequest put = copy.RequestPut ?? throw new InvalidOperationException("Only a put can have a lease.");
        (put.Lease, put.IgnoreLease) = (leaseId, false);
        return new Operation(copy);
    }

    /// <summary>The same put or deletion, returning the previous key-values in <see cref="TransactionResult.Results"/>.</summary>
    /// <exception cref="InvalidOperationException">This operation is neither.</exception>
    public Operation WithPrevious()
    {
        RequestOp copy = Request.Clone();
        if (copy.RequestPut is { } put)
        {
            put.PrevKv = true;
        }
        else
        {
            (copy.RequestDeleteRange ?? throw new InvalidOperationException("Only a put or a deletion has previous values.")).PrevKv = true;
        }

        return new Operation(copy);
    }
}
