namespace Veche.Server.Http2;

/// <summary>Counts the direct calls of a connection whose handler runs, also after the client has cancelled them.</summary>
internal sealed class RunningCalls
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>One more than there are, until <see cref="EndedAsync"/> is called.</summary>
    private int _count = 1;

    public void Begin() => Interlocked.Increment(ref _count);

    public void End()
    {
        if (Interlocked.Decrement(ref _count) == 0)
        {
            _ended.SetResult();
        }
    }

    /// <summary>Returns when all have ended. To be called once, when no call can begin any more.</summary>
    public Task EndedAsync()
    {
        End();
        return _ended.Task;
    }
}
