using Veche.Api;
using static Veche.Api.Compare.Types;
using static Veche.Api.RangeRequest.Types;

namespace Veche.Drills;

/// <summary>Draws ranges, puts, deletions and nested transactions on a few keys below a prefix. Their operands are close to what it last saw.</summary>
internal sealed class Prober(RecordingClient client, string prefix, Random random)
{
    /// <summary>Go's sort keeps ties in their order only for so few, in every version.</summary>
    public const int Keys = 6;

    private const int MaxDepth = 2;
    private const int MaxPadding = 400;

    private readonly Dictionary<string, Item> _seen = [];

    /// <summary>Of its last answer.</summary>
    public long Revision { get; private set; }

    public KeyRange All => new(Key(0), Key(Keys));

    public string Key(int number) => prefix + (char)('a' + number);

    public Item LastSeen(string key) => _seen.GetValueOrDefault(key, Item.Missing);

    public async Task<Call> SendAsync(RequestOp request)
    {
        Call call = await client.ProbeAsync(prefix, request).ConfigureAwait(false);
        Revision = call.IsAnswered ? call.Revision : Revision;
        foreach (Item item in call.ProbeReplies.SelectMany(static reply => reply.Found))
        {
            _seen[item.Key] = item;
        }

        return call;
    }

    public RequestOp Draw() => OneIn(2) ? Transaction(0, Keys, depth: 1) : Operation(0, Keys, depth: 0);

    /// <summary>It writes only the keys from one number to before another, since etcd refuses a branch that writes a key twice.</summary>
    private RequestOp Operation(int from, int to, int depth) => random.Next(8) switch
    {
        < 3 when from < to => Requests.Put(Key(random.Next(from, to)), Value(), wantsPrevious: OneIn(2)),
        3 when from < to => Requests.Delete(SomeKeys(from, to), wantsPrevious: OneIn(2)),
        4 when depth < MaxDepth => Transaction(from, to, depth + 1),
        _ => Range(mayBePast: depth == 0),
    };

    /// <summary>No branch is empty: etcd answers a transaction without operations from the member's own state, which may be stale.</summary>
    private RequestOp Transaction(int from, int to, int depth)
    {
        int middle = random.Next(from, to + 1);
        RequestOp[] Branch() => OneIn(2) ? [Operation(from, to, depth)] : [Operation(middle, to, depth), Operation(from, middle, depth), Range()];
        return Requests.Transaction([.. Enumerable.Range(0, random.Next(3)).Select(_ => Comparison())], Branch(), Branch());
    }

    private Compare Comparison()
    {
        KeyRange keys = SomeKeys(0, Keys);
        return Requests.Comparison(keys, Any<CompareTarget>(), Any<CompareResult>(), LastSeen(keys.Key), random.Next(-1, 2));
    }

    /// <summary>
    /// A transaction must not read the past. In etcd only the member that answers runs its ranges, so after a compaction it alone would refuse the writes.
    /// </summary>
    private RequestOp Range(bool mayBePast = false)
    {
        Item near = LastSeen(Key(random.Next(Keys)));
        SortOrder order = Any<SortOrder>();
        return Requests.Range(OneIn(2) ? All : SomeKeys(0, Keys), new RangeRequest
        {
            Revision = mayBePast && OneIn(3) ? near.Modified : 0,
            Limit = OneIn(2) ? random.Next(Keys) : 0,
            SortOrder = order,

            // Veche and etcd differ in how they limit a range that has a sort target and no order.
            SortTarget = order == SortOrder.None ? SortTarget.Key : Any<SortTarget>(),
            MinModRevision = OneIn(8) ? near.Modified : 0,
            MaxModRevision = OneIn(8) ? near.Modified : 0,
            MinCreateRevision = OneIn(8) ? near.Created : 0,
            MaxCreateRevision = OneIn(8) ? near.Created : 0,
            KeysOnly = OneIn(6),
            CountOnly = OneIn(8),
        });
    }

    private KeyRange SomeKeys(int from, int to)
    {
        int first = random.Next(from, to);
        return new KeyRange(Key(first), OneIn(2) ? string.Empty : Key(random.Next(first, to) + 1));
    }

    private string Value() => $"{random.Next(10)}-{client.NextValue()}{new string('.', OneIn(16) ? random.Next(MaxPadding) : 0)}";

    private T Any<T>()
        where T : struct, Enum => random.GetItems(Enum.GetValues<T>(), 1)[0];

    private bool OneIn(int count) => random.Next(count) == 0;
}
