using System.Collections.Concurrent;
using Veche.Api;
using static System.FormattableString;

namespace Veche.Drills;

/// <summary>A member's quota, and what counts against it: the size of etcd's file, or of Veche's data.</summary>
internal sealed record Quota(long Bytes, bool CountsFile)
{
    private const long MaxReserveBytes = 16 << 20;

    /// <summary>What the drill may still write. The reserve is for other clients, and for requests in flight.</summary>
    public long FreeBytes(StatusResponse status) => Bytes - Math.Min(Bytes / 10, MaxReserveBytes) - UsedBytes(status);

    public long UsedBytes(StatusResponse status) => CountsFile ? status.DbSize : status.DbSizeInUse;
}

/// <summary>Keeps the drill from using up a quota, after which the cluster would refuse every client's writes.</summary>
/// <param name="settings">Of the drill.</param>
/// <param name="quotas">By the number of the member. One that has not told its quota is missing.</param>
internal sealed class SpaceGuard(DrillSettings settings, IReadOnlyDictionary<int, Quota> quotas)
{
    /// <summary>The load before and after a fault, and a usual recovery.</summary>
    public const int SecondsAroundFault = 4;

    /// <summary>Beside the prefix, for each version or deletion of a key.</summary>
    private const int VersionBytes = 80;

    private readonly ConcurrentDictionary<int, long> _spareBytes = [];
    private volatile string? _shortage;
    private int _keys;

    /// <summary>Why the clients have to stop; null while there is space.</summary>
    public string? Shortage => _shortage;

    private long BytesPerVersion => settings.Prefix.Length + VersionBytes;

    /// <summary>Why a drill of so many seconds must not start, or null. With their deletions, there are about two versions for three requests.</summary>
    public string? Refusal(Target member, StatusResponse status, double seconds)
    {
        long needed = (long)(Math.Min(settings.Rate * seconds, Recording.MaxCalls) * BytesPerVersion * 2 / 3);
        return quotas.TryGetValue(member.Number, out Quota? quota) && needed > quota.FreeBytes(status)
            ? $"the drill would write about {needed / 1024} KiB, and {Describe(member, status, quota)}, or lower --rate or --duration"
            : null;
    }

    /// <summary>Its deletion at the end takes space too.</summary>
    public void CountKey() => Interlocked.Increment(ref _keys);

    /// <summary>By each member's last status.</summary>
    public bool HasSpaceFor(long bytes) => _spareBytes.Values.All(spare => spare >= bytes);

    public void Note(Target member, StatusResponse status)
    {
        if (!quotas.TryGetValue(member.Number, out Quota? quota))
        {
            return;
        }

        _spareBytes[member.Number] = quota.FreeBytes(status) - (Volatile.Read(ref _keys) * BytesPerVersion);
        if (_spareBytes[member.Number] < 0)
        {
            _shortage ??= $"the drill stopped writing, since {Describe(member, status, quota)}";
        }
    }

    private static string Describe(Target member, StatusResponse status, Quota quota) =>
        Invariant($"{member.Name} has used {100.0 * quota.UsedBytes(status) / quota.Bytes:0}% of its quota of {quota.Bytes / 1024} KiB. ")
        + $"Compact{(quota.CountsFile ? " and defragment" : null)}, or raise --quota-backend-bytes";
}
