using System.Net;
using Veche.Server.Monitoring;

namespace Veche.Server.Limits;

/// <summary>A limit that a client can reach.</summary>
internal enum Limit
{
    Streams,
    CancelledCalls,
    HeaderSize,
    ControlFrames,
    ConnectionMemory,
    MemberMemory,
    UnreadResponses,
    StalledResponse,
    Eviction,
    Watches,
    Scratch,
    ScratchFailure,
}

/// <summary>Counts the limits that clients reach, and logs each kind at most once a minute.</summary>
internal sealed class LimitReport
{
    private const long LogEveryMs = 60_000;

    /// <summary>The label and the log text of each limit. Backpressure is part of ordinary use, and has no text.</summary>
    private static readonly Dictionary<Limit, (string Label, string? Text)> Kinds = new()
    {
        [Limit.Streams] = ("streams", "refused a call: its connection has --max-concurrent-streams open"),
        [Limit.CancelledCalls] = ("cancelled_calls", "refused a call: too many cancelled calls of its connection are still running"),
        [Limit.HeaderSize] = ("header_size", "refused a call: its headers are larger than 32 KiB"),
        [Limit.ControlFrames] = ("control_frames", "slowed down a connection that floods resets or control frames"),
        [Limit.ConnectionMemory] = ("connection_memory", "refused a call: its connection holds most of the memory that is left for clients"),
        [Limit.MemberMemory] = ("member_memory", "refused a call or a connection: the memory for clients is used up; give the member more"),
        [Limit.UnreadResponses] = ("unread_responses", null),
        [Limit.StalledResponse] = ("stalled_response", "ended a call whose client does not read the response"),
        [Limit.Eviction] = ("eviction", "closed a connection: other clients need its memory"),
        [Limit.Watches] = ("watches", "refused a watch: the memory for clients is used up; give the member more"),
        [Limit.Scratch] = ("scratch", "refused a call: the memory and the scratch space for messages are full; check the free space of the data directory"),
        [Limit.ScratchFailure] = ("scratch_failure", "ended a call: its scratch file could not be read back; check the disk of the data directory"),
    };

    private readonly ServerLog _log;
    private readonly Dictionary<Limit, Counter> _reached;
    private readonly Counter _protocolErrors;
    private readonly long[] _nextLogAt = new long[Kinds.Count];
    private long _nextErrorLogAt;

    public LimitReport(MetricRegistry metrics, ServerLog log)
    {
        _log = log;
        Counter reached = metrics.CreateCounter("veche_client_limit_reached_total", "Times that a client reached a limit.", "limit");
        _reached = Kinds.ToDictionary(static kind => kind.Key, kind => reached.WithLabels(kind.Value.Label));
        _protocolErrors = metrics.CreateCounter("veche_http2_connection_errors_total", "Client connections that were closed for an HTTP/2 protocol error.");
    }

    public double Count(Limit limit) => _reached[limit].Value;

    public void Reached(Limit limit, EndPoint? client)
    {
        _reached[limit].Inc();
        if (Kinds[limit].Text is { } text && IsDue(ref _nextLogAt[(int)limit]))
        {
            _log.ClientLimitReached(text, client);
        }
    }

    public void ProtocolError(string reason, EndPoint? client)
    {
        _protocolErrors.Inc();
        if (IsDue(ref _nextErrorLogAt))
        {
            _log.ProtocolError(client, reason);
        }
    }

    private static bool IsDue(ref long nextLogAt)
    {
        long now = Environment.TickCount64;
        long next = Volatile.Read(ref nextLogAt);
        return now >= next && Interlocked.CompareExchange(ref nextLogAt, now + LogEveryMs, next) == next;
    }
}
