namespace Veche.Server.Standby.Etcd;

/// <summary>Which versions of etcd a standby can follow.</summary>
internal static class EtcdVersions
{
    /// <summary>Earlier ones do not tell when their users change.</summary>
    private static readonly Version First = new(3, 4, 8);

    /// <summary>Earlier ones have the same API, hash and snapshot buckets, by etcd's source.</summary>
    private static readonly Version FirstUnknown = new(3, 8);

    public static Version? Of(string text) => Version.TryParse(text.Split('-', '+')[0], out Version? version) ? version : null;

    /// <summary>Later ones require permission to write the lease's keys, as Veche does.</summary>
    public static bool AcceptsAnyKeepAlive(string text) => Of(text) is { Minor: 4, Build: < 42 } or { Minor: 5, Build: < 28 } or { Minor: 6, Build: < 9 };

    /// <summary>Why a member cannot be followed; null when it can.</summary>
    public static string? Problem(string url, string text) => Of(text) is { } version && version >= First && version < FirstUnknown
        ? null
        : $"{url} runs etcd {text}, and a standby follows only {First} to 3.7; "
            + (Of(text) < First ? "upgrade etcd first" : "stop its clients, and restore its snapshot with 'veche snapshot restore'");
}
