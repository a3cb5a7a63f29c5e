using Grpc.Core;
using Veche.Api;
using Veche.Hosting;
using Veche.Replica.Health;

namespace Veche.Server.Services;

/// <summary>Tells a client that requires a leader when there is none, and moves streams that this member cannot serve. docs/members.md has the rules.</summary>
internal sealed class LeaderWatch : IDisposable
{
    /// <summary>Election timeouts without a leader, as in etcd.</summary>
    private const int NoLeaderAfter = 3;

    /// <summary>Election timeouts. A watch that moves may meet a compaction, so it sits out any shorter stall.</summary>
    private const int WatchMovesAfter = 30;

    private readonly TaskCompletionSource<RpcException> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ITimer? _timer;

    public LeaderWatch(MemberContext member, ServerCallContext context, bool isKeepAlive = false)
    {
        bool requiresLeader = RequiresLeader(context), isGo = GoClient.Retries(context);
        bool reopens = isGo || context.Asked(MetadataNames.CanFailOver) is not null;
        int stuckChecks = 0;
        if (requiresLeader || (reopens && isKeepAlive))
        {
            // A lease may have only a few election timeouts left.
            TimeSpan interval = TimeSpan.FromMilliseconds(member.Options.ElectionTimeoutMs) / (isKeepAlive ? 4 : 1);
            _timer = member.Clock.Time.CreateTimer(_ => Check(member.Host.Status), null, interval, interval);
        }

        void Check(MemberStatus status)
        {
            stuckChecks = status.CanServe ? 0 : stuckChecks + 1;
            if (requiresLeader && IsElectionOverdue(member, status))
            {
                _end.TrySetResult(Errors.NoLeader());
            }
            else if (reopens
                && (isKeepAlive ? HasLeases && status.Availability is Availability.Searching or Availability.CutOff : stuckChecks >= WatchMovesAfter))
            {
                Moves = true;
                _end.TrySetResult(isGo ? new RpcException(GoClient.TryElsewhere) : Errors.AskAnother(status));
            }
        }
    }

    /// <summary>Completes with the error that the stream must end with.</summary>
    public Task<RpcException> End => _end.Task;

    /// <summary>A keep-alive stream that renews nothing has no reason to move.</summary>
    public bool HasLeases { get; set; }

    /// <summary>The client will reopen the stream.</summary>
    public bool Moves { get; private set; }

    /// <summary>The error after which the caller retries at its next endpoint; null when it would give up.</summary>
    public static RpcException? RedirectOf(MemberStatus status, ServerCallContext context) =>
        GoClient.Retries(context) ? new RpcException(GoClient.TryElsewhere)
        : context.Asked(MetadataNames.CanFailOver) is not null ? Errors.AskAnother(status)
        : null;

    /// <summary>Holds a new call that requires a leader through an election, unless its client says that it retries.</summary>
    /// <exception cref="RpcException">The election is overdue.</exception>
    public static async Task AwaitLeaderAsync(MemberContext member, ServerCallContext context)
    {
        while (member.Host.Status is { Leader.IsNone: true } status && RequiresLeader(context))
        {
            member.ThrowIfStopping();
            if (IsElectionOverdue(member, status) || context.Asked(MetadataNames.CanFailOver) is not null)
            {
                // etcd does not listen before its first leader, so a member that starts ends no client's watch.
                throw (status.HasKnownLeader ? null : RedirectOf(status, context)) ?? Errors.NoLeader();
            }

            await Pause.ForAsync(TimeSpan.FromMilliseconds(20), context.CancellationToken).ConfigureAwait(false);
        }
    }

    public void Dispose() => _timer?.Dispose();

    private static bool RequiresLeader(ServerCallContext context) => context.RequestHeaders.GetValue("hasleader") == "true";

    private static bool IsElectionOverdue(MemberContext member, MemberStatus status) =>
        member.Clock.NowNs - status.LeaderlessSinceNs >= NoLeaderAfter * 1_000_000L * member.Options.ElectionTimeoutMs;
}
