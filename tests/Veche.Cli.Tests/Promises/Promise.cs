namespace Veche.Cli.Tests.Promises;

/// <summary>Who chooses the concern.</summary>
public enum Choice { Request, Prefix, Default }

/// <summary>What happens while the calls wait for a member that is behind.</summary>
public enum Incident
{
    /// <summary>The member catches up.</summary>
    Lag,

    /// <summary>It stays behind until the calls have timed out.</summary>
    Cut,

    /// <summary>The leadership is transferred.</summary>
    HandOver,

    /// <summary>The leader is killed and restarted.</summary>
    Kill,
}

internal enum Way { Client, CommandLine, Grpc, Json, Proxy }

internal enum Kind { Put, Delete, Transaction, Revoke, Grant, AddRole, Get, Range, ReadTransaction, Compare }

/// <summary>A row of docs/semantics.md, for three members. m1 leads, and m3 is alone in its zone.</summary>
/// <param name="Concern">Several are separated by a space.</param>
/// <param name="Weaker">The control, which must break the promise.</param>
/// <param name="Behind">The members without which the concern cannot be met, while the weaker one can.</param>
internal sealed record Promise(string Concern, string Weaker, params int[] Behind)
{
    public static readonly Promise[] All =
    [
        new("leader", "none", 2) { IsEarly = true },
        new("leader+fsync", "none", 2) { IsEarly = true },
        new("1", "none", 2) { IsEarly = true },
        new("majority-memory", "leader", 2, 3) { IsEarly = true, Asked = 1 },
        new("majority", "leader+fsync", 2, 3) { Asked = 1 },
        new("2", "1", 2, 3) { Asked = 1 },
        new("3", "2", 3),
        new("zones:2", "zones:1", 3),
        new("any:1(m3)", "any:1(m2,m3)", 3),
        new("all", "majority", 3),
        new("majority+applied", "majority", 1, 3),
        new("3+applied", "3", 3),
        new("zones:2+applied", "zones:2", 3),
        new("any:1(m3)+applied", "any:1(m3)", 3),
        new("all+applied", "all", 3),
        new("all majority+applied", "all", 1, 3),
        new("zones:2 any:1(m2)", "any:1(m2)", 3),
        Read("linearizable", "stale"),
        Read("lease", "stale"),
        Read("session", "stale"),
        Read("causal", "stale"),
        Read("bounded:ms=100", "bounded:ms=60000"),
        Read("bounded:revisions=1", "stale"),
        Read("bounded:revisions=1,ms=60000", "bounded:ms=60000"),
        Read("bounded:revisions=1000,ms=100", "stale"),
    ];

    /// <summary>The member that the clients call.</summary>
    public int Asked { get; init; } = 2;

    public bool IsRead { get; init; }

    /// <summary>A change of leader may lose the write.</summary>
    public bool IsEarly { get; init; }

    /// <summary>The write commits although members are behind.</summary>
    public bool Commits => !IsRead && !IsEarly && Asked == 2;

    /// <summary>Only a put can be answered before its commit, so only a put has a control below a commit.</summary>
    public Kind[] KindsFor(Choice choice) =>
        IsRead ? [Kind.Get, Kind.Range, Kind.ReadTransaction, Kind.Compare]
        : !Commits ? [Kind.Put]
        : choice == Choice.Prefix ? [Kind.Put, Kind.Delete, Kind.Transaction, Kind.Revoke]
        : [Kind.Put, Kind.Delete, Kind.Transaction, Kind.Revoke, Kind.Grant, Kind.AddRole];

    private static Promise Read(string concern, string weaker) => new(concern, weaker, 3) { IsRead = true, Asked = 3 };
}
