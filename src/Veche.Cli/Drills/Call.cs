using Veche.Api;
using Veche.Checking.Histories;

namespace Veche.Cli.Drills;

/// <summary>A key as a member showed it.</summary>
internal sealed record Item(string Key, string Value, long Created, long Modified, long Version, long Lease)
{
    public static Item Of(KeyValue shown) =>
        new(shown.Key.ToStringUtf8(), shown.Value.ToStringUtf8(), shown.CreateRevision, shown.ModRevision, shown.Version, shown.Lease);

    public override string ToString() =>
        $"{Key} = {Value} (revision {Modified}, created {Created}, version {Version}{(Lease == 0 ? null : $", lease {Lease:x}")})";
}

/// <summary>What a range request asked for beyond its first key. A revision or limit of 0 is none.</summary>
internal sealed record Query(string End, long Revision = 0, int Limit = 0, bool IsDescending = false, bool KeysOnly = false, bool CountOnly = false);

/// <summary>One operation of a client. Its start is taken before the request leaves, and its end after the reply has come.</summary>
/// <remarks>
/// The functions are read, list, copy (the closing test's read of all keys), write, attach (a put with a lease), cas, delete, grant, renew, ttl, revoke,
/// lock, unlock, and watch (a stream that failed). The value is what was written or read, or the key of a lock.
/// </remarks>
internal sealed record Call(string Client, int Member, string Function, string Key, string? Value, long StartNs, long EndNs, Outcome Outcome)
{
    /// <summary>A compare-and-set whose comparison is false is answered, and has failed.</summary>
    public bool IsAnswered { get; init; }

    /// <summary>Why there is no answer. Null also when that is normal, as for a lock that another client holds.</summary>
    public string? Error { get; init; }

    /// <summary>What a compare-and-set expected.</summary>
    public string? Expected { get; init; }

    public Query? Query { get; init; }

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

    public bool IsAcknowledgedWrite => Outcome == Outcome.Ok && (Function is "write" or "attach" or "cas" || (Function == "delete" && Count > 0));

    /// <summary>The keys and values that it puts, if it takes effect.</summary>
    public (string Key, string Value)[] Puts => Function switch
    {
        "write" or "attach" => [(Key, Value!)],
        "cas" => [(Key, Value!), (TwinOf(Key), Value!)],
        "lock" => [($"{Key}/{Lease:x}", string.Empty)],
        _ => [],
    };

    /// <summary>A compare-and-set writes this key too, to show that a transaction is atomic.</summary>
    public static string TwinOf(string key) => key + "-twin";
}
