namespace Veche.Client;

/// <summary>What a member reports about itself.</summary>
public sealed record VecheMemberStatus
{
    /// <summary>The member's ID.</summary>
    public ulong MemberId { get; init; }

    /// <summary>The cluster's ID.</summary>
    public ulong ClusterId { get; init; }

    /// <summary>The ID of the leader that the member knows; 0 for none.</summary>
    public ulong LeaderId { get; init; }

    /// <summary>The member considers itself the leader.</summary>
    public bool IsLeader => LeaderId != 0 && LeaderId == MemberId;

    /// <summary>The member does not vote.</summary>
    public bool IsLearner { get; init; }

    /// <summary>The etcd version that the member runs or is compatible with.</summary>
    public string Version { get; init; } = string.Empty;

    /// <summary>The revision of the member's store.</summary>
    public long Revision { get; init; }

    /// <summary>The member's Raft term.</summary>
    public ulong RaftTerm { get; init; }

    /// <summary>The member's commit index.</summary>
    public ulong RaftIndex { get; init; }

    /// <summary>The index of the last entry that the member has applied.</summary>
    public ulong RaftAppliedIndex { get; init; }

    /// <summary>The size of the database on disk.</summary>
    public long DatabaseBytes { get; init; }

    /// <summary>The part of <see cref="DatabaseBytes"/> that is in use. Defragmentation frees the rest.</summary>
    public long DatabaseBytesInUse { get; init; }

    /// <summary>The storage quota; 0 if the member does not report it, as etcd before 3.6.</summary>
    public long QuotaBytes { get; init; }

    /// <summary>The version of the storage format; empty if the member does not report it.</summary>
    public string StorageVersion { get; init; } = string.Empty;

    /// <summary>The target version of a downgrade in progress; null if the member reports none.</summary>
    public string? DowngradeTarget { get; init; }

    /// <summary>Active alarms and other problems, as text.</summary>
    public IReadOnlyList<string> Errors { get; init; } = [];
}

/// <summary>The hash of a member's keys and their history.</summary>
/// <param name="Hash">The hash.</param>
/// <param name="Revision">The last revision that it includes.</param>
/// <param name="CompactRevision">The revision of the member's last compaction; -1 or 0 for none.</param>
public sealed record KeyValueHash(uint Hash, long Revision, long CompactRevision);

/// <summary>The kind of an alarm.</summary>
public enum AlarmKind
{
    /// <summary>No alarm.</summary>
    None,

    /// <summary>The storage quota is exhausted (<c>NOSPACE</c>).</summary>
    NoSpace,

    /// <summary>The member's data differs from the others' (<c>CORRUPT</c>).</summary>
    Corrupt,
}

/// <summary>An alarm.</summary>
/// <param name="MemberId">The member that the alarm applies to.</param>
/// <param name="Kind">Its kind.</param>
public sealed record MemberAlarm(ulong MemberId, AlarmKind Kind);
