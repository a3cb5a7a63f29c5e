namespace Veche.Embedding.Sqlite;

/// <summary>The directory for the pages of a member that is <see cref="ReplicaSettings.InMemory"/>. It ends with the application.</summary>
internal sealed class TemporaryState : IDisposable
{
    public StateDirectory Directory { get; } = System.IO.Directory.CreateTempSubdirectory("veche-state-").FullName;

#pragma warning disable RS0030 // It was made here, for data that is meant to be lost.
    public void Dispose() => System.IO.Directory.Delete(Directory.Path, recursive: true);
#pragma warning restore RS0030
}
