using Veche.Replica.Storage;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;

namespace Veche.Store.Directories;

internal delegate IKeyValueEngine EngineOpener(string directory, bool isOnlyRead = false);

/// <summary>A file system, and the engine that keeps a store's data on it.</summary>
internal sealed record StoreVolume(IFileSystem Files, EngineOpener OpenEngine)
{
    public static StoreVolume Real { get; } = new(RealFileSystem.Instance, static (directory, isOnlyRead) => new RocksEngine(directory, isOnlyRead));
}
