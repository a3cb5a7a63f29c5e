using Veche.Api;

namespace Veche.Client;

/// <summary>Conditions, the operations to run when all are true, and those to run otherwise. <see cref="VecheClient.CommitAsync"/> runs it.</summary>
public sealed class Transaction
{
    internal TxnRequest Request { get; } = new();

    /// <summary>
    /// Marks the transaction as safe to run twice, so it is retried like a read when no response arrives. The result is that of the last attempt, whose
    /// conditions an earlier attempt may have made false. Default false.
    /// </summary>
    public bool IsIdempotent { get; init; }

    internal bool IsReadOnly => OnlyReads(Request);

    /// <summary>Adds conditions.</summary>
    public Transaction When(params IReadOnlyList<Condition> conditions)
    {
        Request.Compare.AddRange(conditions.Select(static condition => condition.Compare));
        return this;
    }

    /// <summary>Adds operations that run when all conditions are true.</summary>
    public Transaction Then(params IReadOnlyList<Operation> operations)
    {
        Request.Success.AddRange(operations.Select(static operation => operation.Request));
        return this;
    }

    /// <summary>Adds operations that run when a condition is false.</summary>
    public Transaction Otherwise(params IReadOnlyList<Operation> operations)
    {
        Request.Failure.AddRange(operations.Select(static operation => operation.Request));
        return this;
    }

    private static bool OnlyReads(TxnRequest request) =>
        request.Success.Concat(request.Failure).All(static one => one.RequestRange is not null || (one.RequestTxn is { } nested && OnlyReads(nested)));
}
