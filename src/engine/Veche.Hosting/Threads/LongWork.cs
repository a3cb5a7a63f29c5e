namespace Veche.Hosting.Threads;

/// <summary>
/// Work that keeps a thread for long, such as writing a large file. The pool has one thread for each core: on a small machine two such pieces at once would
/// stop every request.
/// </summary>
internal static class LongWork
{
    /// <summary>Does it on a thread of its own, or on one of the pool where the system gives the process no more threads.</summary>
    public static Task RunAsync(Action work)
    {
        try
        {
            const TaskCreationOptions Options = TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
            return Task.Factory.StartNew(work, CancellationToken.None, Options, TaskScheduler.Default);
        }
        catch (TaskSchedulerException)
        {
            return Task.Run(work);
        }
    }
}
