using Veche.Hosting.Archiving;

namespace Veche.Server.Tests.Archiving;

/// <summary>A storage with a step of the test before every call.</summary>
/// <param name="storage">Where calls go then; null for an empty one that keeps nothing.</param>
/// <param name="step">Gets the kind of call: folders, list, write, read or delete.</param>
internal sealed class InterceptedStorage(IArchiveStorage? storage, Func<string, CancellationToken, Task> step) : IArchiveStorage
{
    /// <summary>The names that listings have returned.</summary>
    public System.Collections.Concurrent.ConcurrentBag<string> Listed { get; } = [];

    /// <summary>Gets the name of each object that is about to be written.</summary>
    public Func<string, Task> BeforeWrite { get; init; } = static _ => Task.CompletedTask;

    public async Task<IReadOnlyList<string>> ListFoldersAsync(string prefix, CancellationToken cancellationToken)
    {
        await step("folders", cancellationToken);
        return storage is null ? [] : await storage.ListFoldersAsync(prefix, cancellationToken);
    }

    public async Task<IReadOnlyList<string>> ListAsync(string prefix, string? after, string? before, CancellationToken cancellationToken)
    {
        await step("list", cancellationToken);
        IReadOnlyList<string> names = storage is null ? [] : await storage.ListAsync(prefix, after, before, cancellationToken);
        names.ToList().ForEach(Listed.Add);
        return names;
    }

    public async Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        await step("write", cancellationToken);
        await BeforeWrite(name);
        await (storage?.WriteAsync(name, content, cancellationToken) ?? Task.CompletedTask);
    }

    public async Task<byte[]> ReadAsync(string name, CancellationToken cancellationToken)
    {
        await step("read", cancellationToken);
        return storage is null ? [] : await storage.ReadAsync(name, cancellationToken);
    }

    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        await step("delete", cancellationToken);
        await (storage?.DeleteAsync(name, cancellationToken) ?? Task.CompletedTask);
    }

    public void Dispose() => storage?.Dispose();
}
