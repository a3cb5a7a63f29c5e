namespace Veche.Server.Dashboard;

/// <summary>What clients do to the keys, apart by whether it may change them.</summary>
internal sealed class ClientLoads
{
    public CallTimes Writes { get; } = new();

    public CallTimes Reads { get; } = new();

    /// <summary>Where the times of a method go; null when it is neither. Transactions are writes: few of them only read.</summary>
    /// <param name="method">Its full name, as gRPC has it.</param>
    public CallTimes? Of(string method) => method switch
    {
        "/etcdserverpb.KV/Put" or "/etcdserverpb.KV/DeleteRange" or "/etcdserverpb.KV/Txn" => Writes,
        "/etcdserverpb.KV/Range" or "/etcdserverpb.KV/RangeStream" => Reads,
        _ => null,
    };
}
