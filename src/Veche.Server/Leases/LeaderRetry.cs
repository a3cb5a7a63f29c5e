using Veche.Hosting;
using Veche.Raft;

namespace Veche.Server.Leases;

/// <summary>
/// Asks the leader something that is safe to ask twice, until a leader answers. A frozen leader neither answers nor closes its connections, so a call to it is
/// abandoned as soon as another leader is known. So is an attempt at this member, whose disk may hang.
/// </summary>
internal static class LeaderRetry
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <param name="host">This member.</param>
    /// <param name="clock">Of the timeout.</param>
    /// <param name="timeoutMs">No attempt begins later than this.</param>
    /// <param name="ask">Asks the given leader, which may be this member. Null or a refusal means that it could not answer.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="Grpc.Core.RpcException">No leader answered in time, or this member is stopping.</exception>
    public static async ValueTask<long> RunAsync(
        IReplicaHost host, MemberClock clock, long timeoutMs, Func<MemberId, CancellationToken, ValueTask<long?>> ask, CancellationToken cancellationToken)
    {
        long deadlineNs = clock.NowNs + (timeoutMs * 1_000_000L);
        while (true)
        {
            MemberStatus asked = host.Status;
            try
            {
                long? answer = asked.Leader.IsNone ? null : await AskUntilReplacedAsync(host, asked, ask, cancellationToken).ConfigureAwait(false);
                if (answer is not null)
                {
                    return answer.Value;
                }
            }
            catch (RefusedException exception)
            {
                if (exception.Reason == RefusalReason.Stopping)
                {
                    throw Errors.Stopped();
                }
            }

            MemberStatus now = host.Status;
            if (clock.NowNs >= deadlineNs)
            {
                throw now.Leader.IsNone ? Errors.NoLeader() : Errors.Of(new RefusedException(RefusalReason.TimedOut, "the leader did not answer in time"));
            }

            if (!IsReplaced(asked, now))
            {
                await Pause.ForAsync(PollInterval, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static async ValueTask<long?> AskUntilReplacedAsync(
        IReplicaHost host, MemberStatus asked, Func<MemberId, CancellationToken, ValueTask<long?>> ask, CancellationToken cancellationToken)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<long?> call = ask(asked.Leader, abandon.Token).AsTask();
        while (!call.IsCompleted && !IsReplaced(asked, host.Status))
        {
            await ((Task)call).WaitAsync(PollInterval, TimeProvider.System, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!call.IsCompleted)
        {
            await abandon.CancelAsync().ConfigureAwait(false);
        }

        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>The same member in a later term counts: it may have restarted. While no leader is known, the old one may still answer.</summary>
    private static bool IsReplaced(MemberStatus asked, MemberStatus now) => !now.Leader.IsNone && (now.Leader != asked.Leader || now.Term != asked.Term);
}
