using Veche.Api;
using Veche.Checking.Histories;

namespace Veche.Drills;

/// <summary>A key as a member showed it.</summary>
internal sealed record Item(string Key, string Value, long Created, long Modified, long Version, long Lease)
{
    private const int MaxShownLength = 40;

    public static Item Missing { get; } = new(string.Empty, string.Empty, 0, 0, 0, 0);

    private string ShownValue => Value.Length > MaxShownLength ? $"{Value[..MaxShownLength]}... of {Value.Length} characters" : Value;

    public static Item Of(KeyValue shown) =>
        new(shown.Key.ToStringUtf8(), shown.Value.ToStringUtf8(), shown.CreateRevision, shown.ModRevision, shown.Version, shown.Lease);

    public static string Show(Item? item) => item?.ToString() ?? "nothing";

    public override string ToString() =>
        $"{Key} = {ShownValue} (revision {Modified}, created {Created}, version {Version}{(Lease == 0 ? null : $", lease {Lease:x}")})";
}

/// <summary>What a range request asked for beyond its first key. A revision or limit of 0 is none.</summary>
internal sealed record Query(string End, long Revision = 0, int Limit = 0, bool IsDescending = false, bool KeysOnly = false, bool CountOnly = false);

/// <summary>One operation of a client. Its start is taken before the request leaves, and its end after the reply has come.</summary>
/// <remarks>The value is what was written or read, or the key of a lock.</remarks>
internal sealed record Call(string Client, int Member, Function Function, string Key, string? Value, long StartNs, long EndNs, Outcome Outcome)
{
    public string Name => Function.ToString().ToLowerInvariant();

    /// <summary>A compare-and-set whose comparison is false is answered, and has failed.</summary>
    public bool IsAnswered { get; init; }

    /// <summary>Why there is no answer. Null also when that is normal, as for a lock that another client holds.</summary>
    public string? Error { get; init; }

    /// <summary>What a compare-and-set expected.</summary>
    public string? Expected { get; init; }

    public Query? Query { get; init; }

    public RequestOp? Probe { get; init; }

    public IReadOnlyList<Reply> ProbeReplies { get; init; } = [];

    /// <summary>The read did not ask for the newest state.</summary>
    public bool MayBeStale { get; init; }

    /// <summary>The put asked for the previous value.</summary>
    public bool WantsPrevious { get; init; }

    /// <summary>The member said that it acknowledged the put before its commit, so the reply has no revision.</summary>
    public bool IsEarly { get; init; }

    /// <summary>Of the reply's header.</summary>
    public long Revision { get; init; }

    public ulong Term { get; init; }

    public (ulong Cluster, ulong Member) From { get; init; }

    /// <summary>The keys in the reply: those that were read, replaced or deleted, or that a lease has.</summary>
    public IReadOnlyList<Item> Found { get; init; } = [];

    /// <summary>Of keys in the range, or of deleted keys.</summary>
    public long Count { get; init; }

    public bool More { get; init; }

    public long Lease { get; init; }

    /// <summary>The time to live that a grant asked for.</summary>
    public long AskedSeconds { get; init; }

    /// <summary>The lease's whole time to live, by the reply.</summary>
    public long GrantedSeconds { get; init; }

    public long RemainingSeconds { get; init; }

    public bool IsAboutKeys =>
        Function is Function.Read or Function.List or Function.Copy or Function.Write or Function.Attach or Function.Cas or Function.Delete or Function.Probe;

    public bool IsAcknowledgedWrite => Outcome == Outcome.Ok && Function switch
    {
        Function.Write or Function.Attach or Function.Cas => true,
        Function.Delete => Count > 0,
        Function.Probe => ProbeReplies.Any(static reply => reply is { Kind: ReplyKind.Put } or { Kind: ReplyKind.Deletion, Count: > 0 }),
        _ => false,
    };

    /// <summary>The keys and values that it may put.</summary>
    public (string Key, string Value)[] Puts => Function switch
    {
        Function.Write or Function.Attach => [(Key, Value!)],
        Function.Cas => [(Key, Value!), (TwinOf(Key), Value!)],
        Function.Lock => [($"{Key}/{Lease:x}", string.Empty)],
        Function.Probe => [.. Requests.Leaves(Probe!).Select(static leaf => leaf.RequestPut).OfType<PutRequest>()
            .Select(static put => (put.Key.ToStringUtf8(), put.Value.ToStringUtf8()))],
        _ => [],
    };

    /// <summary>What a call about keys asks of the member, and of the model. Only probes store it, since a drill keeps a million calls.</summary>
    public RequestOp ToRequest() => Function switch
    {
        Function.Read => Requests.Range(new KeyRange(Key)),
        Function.List or Function.Copy => Requests.List(Key, Query!),
        Function.Write or Function.Attach => Requests.Put(Key, Value!, WantsPrevious, Lease),
        Function.Delete => Requests.Delete(new KeyRange(Key), wantsPrevious: true),
        Function.Cas => Requests.Transaction(
            [new Compare { Key = RecordingClient.Bytes(Key), Target = Compare.Types.CompareTarget.Value, Value = RecordingClient.Bytes(Expected!) }],
            [.. Puts.Select(static put => Requests.Put(put.Key, put.Value)), Requests.Range(new KeyRange(Key))],
            [Requests.Range(new KeyRange(Key))]),
        _ => Probe!,
    };

    /// <summary>What the member answered to <see cref="ToRequest"/>.</summary>
    public IReadOnlyList<Reply> ToReplies() => Function switch
    {
        Function.Read or Function.List or Function.Copy => [new(ReplyKind.Range, Found, Count, More)],
        Function.Write or Function.Attach => [new(ReplyKind.Put, Found)],
        Function.Delete => [new(ReplyKind.Deletion, Found, Count)],
        Function.Cas when Outcome == Outcome.Ok =>
            [new(ReplyKind.Success, []), new(ReplyKind.Put, []), new(ReplyKind.Put, []), new(ReplyKind.Range, Found, Count, More)],
        Function.Cas => [new(ReplyKind.Failure, []), new(ReplyKind.Range, Found, Count, More)],
        _ => ProbeReplies,
    };

    /// <summary>A compare-and-set writes this key too, to show that a transaction is atomic.</summary>
    public static string TwinOf(string key) => key + "-twin";
}
