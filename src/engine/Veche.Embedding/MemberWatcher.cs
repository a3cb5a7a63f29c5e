using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Embedding;

/// <summary>Turns what happens to a member into tokens and tasks. The application's callbacks never run on the member's threads.</summary>
internal sealed class MemberWatcher(ILogger log) : IReplicaObserver
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<Leadership> _elected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (Leadership Leadership, CancellationTokenSource Source)? _current;

    /// <summary>Completes when the member has stopped or failed.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Completed while this member leads; otherwise completes with its next leadership.</summary>
    public Task<Leadership> Elected
    {
        get
        {
            lock (_lock)
            {
                return _elected.Task;
            }
        }
    }

    public void LeadershipChanged(MemberStatus status)
    {
        lock (_lock)
        {
            if (status.Role != Role.Leader || status.Term != _current?.Leadership.Term)
            {
                EndLeadership();
            }

            if (status.Role == Role.Leader && _current is null && !Ended.IsCompleted)
            {
                var source = new CancellationTokenSource();
                _current = (new Leadership(status.Term, source.Token), source);
                _elected.SetResult(_current.Value.Leadership);
            }
        }
    }

    public void ConfigurationChanged(Configuration configuration)
    {
        // A change that ends this member's leadership is reported as that.
    }

    public void Failed(Exception reason) => End();

    public void End()
    {
        lock (_lock)
        {
            _ended.TrySetResult();
            EndLeadership();
        }
    }

    private void EndLeadership()
    {
        if (_current is { Source: var source })
        {
            _current = null;
            _elected = new TaskCompletionSource<Leadership>(TaskCreationOptions.RunContinuationsAsynchronously);

            // The source is not disposed: it owns no timer, and the application may keep its token.
            _ = source.CancelAsync().ContinueWith(
                cancelled => log.LeadershipCallbackFailed(cancelled.Exception!),
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted,
                TaskScheduler.Default);
        }
    }
}
