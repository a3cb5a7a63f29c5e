using Veche.Hosting.Archiving;

namespace Veche.Server.Tests.Archiving;

/// <summary>A storage with a step of the test before every call.</summary>
/// <param name="storage">Where calls go then; null for an empty one that keeps nothing.</param>
/// <param name="before">Gets the kind of call: folders, list, write, read or delete.</param>
internal sealed class InterceptedStorage(IArchiveStorage? storage, Func<string, CancellationToken, Task> before) : IArchiveStorage
{
    public async Task<IReadOnlyList<string>> ListFoldersAsync(CancellationToken cancellationToken)
    {
        await before("folders", cancellationToken);
        return storage is null ? [] : await storage.ListFoldersAsync(cancellationToken);
    }

    public async Task<IReadOnlyList<string>> ListAsync(string prefix, string? after, CancellationToken cancellationToken)
    {
        await before("list", cancellationToken);
        return storage is null ? [] : await storage.ListAsync(prefix, after, cancellationToken);
    }

    public async Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        await before("write", cancellationToken);
        await (storage?.WriteAsync(name, content, cancellationToken) ?? Task.CompletedTask);
    }

    public async Task<byte[]> ReadAsync(string name, CancellationToken cancellationToken)
    {
        await before("read", cancellationToken);
        return storage is null ? [] : await storage.ReadAsync(name, cancellationToken);
    }

    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        await before("delete", cancellationToken);
        await (storage?.DeleteAsync(name, cancellationToken) ?? Task.CompletedTask);
    }

    public void Dispose() => storage?.Dispose();
}
