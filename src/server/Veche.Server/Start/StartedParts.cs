namespace Veche.Server.Start;

/// <summary>The parts of a member in the order in which they were started. They are stopped in reverse, so that none outlives what it uses.</summary>
internal sealed class StartedParts : IAsyncDisposable
{
    private readonly Stack<IAsyncDisposable> _parts = new();

    /// <summary>Adds a part that is stopped before everything that was added earlier.</summary>
    public T Add<T>(T part)
        where T : IAsyncDisposable
    {
        _parts.Push(part);
        return part;
    }

    /// <summary>The same for a part that not every member has.</summary>
    public T? AddIfAny<T>(T? part)
        where T : class, IAsyncDisposable => part is null ? null : Add(part);

    public async ValueTask DisposeAsync()
    {
        while (_parts.TryPop(out IAsyncDisposable? part))
        {
            await part.DisposeAsync().ConfigureAwait(false);
        }
    }
}
