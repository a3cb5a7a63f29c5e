using Veche.Api;

namespace Veche.Drills;

internal enum ReplyKind
{
    Range,
    Put,
    Deletion,

    /// <summary>A transaction whose comparisons were all true.</summary>
    Success,
    Failure,
}

/// <summary>The answer to one operation. That of a transaction is followed by those of its branch.</summary>
internal sealed record Reply(ReplyKind Kind, IReadOnlyList<Item> Found, long Count = 0, bool More = false)
{
    public static Reply[] Of(ResponseOp response) => response switch
    {
        { ResponseRange: { } range } => [new(ReplyKind.Range, [.. range.Kvs.Select(Item.Of)], range.Count, range.More)],
        { ResponsePut: { } put } => [new(ReplyKind.Put, put.PrevKv is null ? [] : [Item.Of(put.PrevKv)])],
        { ResponseDeleteRange: { } deletion } => [new(ReplyKind.Deletion, [.. deletion.PrevKvs.Select(Item.Of)], deletion.Deleted)],
        { ResponseTxn: { } txn } => [new(txn.Succeeded ? ReplyKind.Success : ReplyKind.Failure, []), .. txn.Responses.SelectMany(Of)],
        _ => [],
    };

    public override string ToString() => $"a {Kind.ToString().ToLowerInvariant()}";
}
