using System.Collections.Concurrent;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Hand-overs and membership changes whose callers wait. Any thread may ask; the loop completes them.</summary>
internal sealed class AdministrationTable(ReplicaLoop loop, Lifetime life, MemberClock clock, int timeoutMs)
{
    private readonly ConcurrentDictionary<long, TaskCompletionSource> _waiting = [];
    private long _lastToken;

    public Task TransferAsync(MemberId to, CancellationToken cancellationToken)
    {
        long token = Interlocked.Increment(ref _lastToken);
        return AskAsync(token, new ReplicaInput.Transfer(token, to), cancellationToken);
    }

    public Task ChangeConfigurationAsync(ConfigurationChange change, MembershipChecks checks, CancellationToken cancellationToken)
    {
        long token = Interlocked.Increment(ref _lastToken);
        return AskAsync(token, new ReplicaInput.Reconfigure(token, change) { Checks = checks }, cancellationToken);
    }

    private async Task AskAsync(long token, ReplicaInput input, CancellationToken cancellationToken)
    {
        life.ThrowIfOver();
        cancellationToken.ThrowIfCancellationRequested();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting[token] = done;
        loop.Post(input);
        try
        {
            await done.Task.WaitAsync(TimeSpan.FromMilliseconds(timeoutMs), clock.Time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new OutcomeUnknownException("the change did not finish before the deadline; it may or may not take effect");
        }
        finally
        {
            if (_waiting.TryRemove(token, out _))
            {
                loop.Post(new ReplicaInput.WithdrawChange(token));
            }
        }
    }

    /// <summary>Tells callers what became of their changes. Called by the loop.</summary>
    public void Complete(List<AdministrationOutcome> outcomes)
    {
        foreach (AdministrationOutcome outcome in outcomes)
        {
            if (!_waiting.TryRemove(outcome.Token, out TaskCompletionSource? done))
            {
                continue;
            }

            if (outcome.OutcomeUnknown)
            {
                done.SetException(new OutcomeUnknownException("leadership was lost on the way; the change may or may not take effect"));
            }
            else if (outcome.Refusal != Refusal.None)
            {
                done.SetException(outcome.Cause is { } cause ? new(RefusalReason.ConfigurationInvalid, $"{cause}") { Cause = cause } : Describe(outcome.Refusal));
            }
            else
            {
                done.SetResult();
            }
        }
    }

    private static RefusedException Describe(Refusal refusal) => refusal switch
    {
        Refusal.NotLeader or Refusal.LeaderChanged => new RefusedException(RefusalReason.NotLeader, "this member is not the leader"),
        Refusal.BadTransferee =>
            new RefusedException(RefusalReason.BadTransferee, "leadership cannot go to that member: it is unknown, not a voter, or leads already"),
        Refusal.ConfigurationInvalid => new RefusedException(RefusalReason.ConfigurationInvalid, "the change would not leave a cluster that works"),
        Refusal.ConfigurationBusy => new RefusedException(RefusalReason.ConfigurationBusy, "another membership change is under way; try again when it is done"),
        Refusal.TransferInProgress => new RefusedException(RefusalReason.TimedOut, "leadership could not be handed over in time"),
        _ => new RefusedException(RefusalReason.TooBusy, $"refused: {refusal}"),
    };

    public void FailAll(Exception exception)
    {
        foreach (TaskCompletionSource done in _waiting.Values)
        {
            done.TrySetException(new OutcomeUnknownException(exception.Message));
        }
    }
}
