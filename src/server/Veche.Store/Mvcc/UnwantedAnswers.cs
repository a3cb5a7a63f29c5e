using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>What commands that nobody waits for come to: they say of what kind an answer would be, and nothing else. Shared, so never to be changed or given to anybody.</summary>
internal static class UnwantedAnswers
{
    public static readonly PutResponse Put = new();
    public static readonly DeleteRangeResponse DeleteRange = new();
    public static readonly TxnResponse Txn = new();
}

/// <summary>Stands for the answer of a write that happened and exceeded its <see cref="AnswerBudget"/>. A caller gets a <see cref="LateAnswer"/> instead.</summary>
/// <param name="Revision">The revision after the write.</param>
/// <param name="IsTransaction">Whether the write was a transaction.</param>
internal sealed record DroppedAnswer(long Revision, bool IsTransaction);
