namespace Veche.Hosting.Archiving;

/// <summary>Where the objects of archives are kept, by name. What is written is whole and durable when the call returns, or not there at all.</summary>
internal interface IArchiveStorage : IDisposable
{
    /// <summary>What is between a prefix and the next slash in the names that there are.</summary>
    /// <param name="prefix">Empty, or ends with a slash.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="IOException">The storage cannot be read; the message says why.</exception>
    Task<IReadOnlyList<string>> ListFoldersAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>The names of all objects below a prefix that ends with a slash, in any order.</summary>
    /// <param name="prefix">What they begin with.</param>
    /// <param name="after">Only those after this name, in ordinal order; null for all.</param>
    /// <param name="before">Only those before this name; null for all.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="IOException">The storage cannot be read; the message says why.</exception>
    Task<IReadOnlyList<string>> ListAsync(string prefix, string? after, string? before, CancellationToken cancellationToken);

    /// <summary>Writes an object under a name that no other object has.</summary>
    /// <exception cref="IOException">It could not be written; the message says why.</exception>
    Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Reads an object.</summary>
    /// <exception cref="IOException">It could not be read; the message says why.</exception>
    Task<byte[]> ReadAsync(string name, CancellationToken cancellationToken);

    /// <summary>Removes an object, if it is there.</summary>
    /// <exception cref="IOException">It could not be removed; the message says why.</exception>
    Task DeleteAsync(string name, CancellationToken cancellationToken);
}
