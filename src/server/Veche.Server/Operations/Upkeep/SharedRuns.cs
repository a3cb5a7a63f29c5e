using Veche.Hosting.Threads;

namespace Veche.Server.Upkeep;

/// <summary>Runs long work outside the thread pool, one run at a time. Callers that arrive during a run share the next one.</summary>
internal sealed class SharedRuns(Action work)
{
    private readonly System.Threading.Lock _lock = new();

    /// <summary>Starts the latest run. Its result is that run.</summary>
    private Task<Task> _start = Task.FromResult(Task.CompletedTask);

    /// <summary>Ends with a run that begins after this call.</summary>
    public Task RunAsync()
    {
        lock (_lock)
        {
            if (_start.Status is not TaskStatus.WaitingForActivation)
            {
                _start = _start.Unwrap().ContinueWith(
                    _ => LongWork.RunAsync(work), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            }

            return _start.Unwrap();
        }
    }
}
