using Grpc.Core;

namespace Veche.Client;

/// <summary>The base class of the errors of calls to the cluster.</summary>
public class VecheException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The cluster rejected the request, and nothing was changed. The message is the server's.</summary>
public sealed class VecheRefusedException(StatusCode code, string message, Exception? inner = null) : VecheException(message, inner)
{
    /// <summary>The gRPC status code.</summary>
    public StatusCode Code => code;
}

/// <summary>
/// No member completed the call before its deadline. Nothing was changed, so it is safe to retry.
/// </summary>
public sealed class VecheUnavailableException(string message, Exception? inner = null) : VecheException(message, inner);

/// <summary>
/// A write got no response. It may have taken effect, or may still do so. It was not retried, because a retry could undo what others wrote in between.
/// An idempotent write, or one in a <see cref="ClientSession"/>, was retried until the deadline, or until an error that says nothing about the earlier
/// attempts, such as a revoked permission.
/// </summary>
public sealed class VecheOutcomeUnknownException(string message, string? outcomeToken, Exception? inner = null) : VecheException(message, inner)
{
    /// <summary>For <see cref="VecheClient.AskOutcomeAsync"/>; null if the server sent none. Always set in a session.</summary>
    public string? OutcomeToken => outcomeToken;
}

/// <summary>A watch needs revisions that are compacted, so it may have missed changes. Read the keys again, and watch from the next revision.</summary>
public class WatchCompactedException : VecheException
{
    private protected const string Advice =
        $"read the keys again and watch from there, or set {nameof(WatchOptions)}.{nameof(WatchOptions.RereadWhenCompacted)}";

    /// <summary>Creates the exception.</summary>
    /// <param name="compactRevision">The revision of the compaction.</param>
    public WatchCompactedException(long compactRevision)
        : this(compactRevision, $"revisions through {compactRevision} have been compacted, so changes may have been missed; {Advice}")
    {
    }

    private protected WatchCompactedException(long compactRevision, string message)
        : base(message) => CompactRevision = compactRevision;

    /// <summary>The revision of the compaction.</summary>
    public long CompactRevision { get; }
}

/// <summary>
/// The cluster was restored, forced or replaced while it was watched: delivered changes may be rolled back, and their revisions reused.
/// The remedy is that of a compaction, so a handler of <see cref="WatchCompactedException"/> handles it too.
/// </summary>
/// <param name="reason">The evidence.</param>
/// <param name="revision">The revision of the cluster now; it becomes <see cref="WatchCompactedException.CompactRevision"/>.</param>
public sealed class WatchHistoryChangedException(string reason, long revision)
    : WatchCompactedException(revision, $"the cluster was restored or replaced ({reason}); {Advice}")
{
    internal string Reason { get; } = reason;
}

/// <summary>A lease has expired or was revoked, or the key of a lock that it held was deleted.</summary>
public sealed class LeaseLostException(long lease)
    : VecheException($"lease {lease:x} has expired or was revoked, or its lock key was deleted: another process may hold the lock now")
{
    /// <summary>The lease ID.</summary>
    public long Lease => lease;
}
